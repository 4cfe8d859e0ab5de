#!/bin/sh
# Makes everything wrong with a guest that the doctor looks for; DoctorOnLvmIT lists what that is.
# The guest has an empty group vg. Other disks are files in its memory.
# Usage: sick-host.sh PART, for each of the last five functions in turn.
set -eu
cd /run

# disk NUMBER [SIZE] makes /dev/loopNUMBER.
disk() {
  busybox truncate -s "${2:-16M}" "disk$1"
  losetup "/dev/loop$1" "disk$1"
}

# fill DEVICE KIB
fill() {
  dd if=/dev/zero of="$1" bs="$2k" count=1 conv=fsync status=none
}

# reload DEVICE TABLE
reload() {
  echo "$2" | dmsetup load "$1"
  dmsetup resume --nolockfs --noflush "$1"
}

# pool GROUP/NAME [OPTION...]
pool() {
  lvcreate -T -L 4M -c 64k --poolmetadatasize 2M --poolmetadataspare n "$@"
}

# plain GROUP NAME SIZE [OPTION...]
plain() {
  group=$1 name=$2 size=$3
  shift 3
  lvcreate -Zn -n "$name" -L "$size" "$group" "$@"
}

# mounted NAME: an ext4 on vg/NAME that is full.
mounted() {
  plain vg "$1" 8M
  mkfs.ext4 -q -m 0 "/dev/vg/$1"
  mkdir "/mnt/$1"
  mount -o noinit_itable "/dev/vg/$1" "/mnt/$1"
  fallocate -l 6200K "/mnt/$1/much"
  sync -f "/mnt/$1"
}

pools() {
  sed -i 's,"a|/dev/ubd|",&\, "a|/dev/loop[0-9]$|"\, "a|/dev/loop[12].|"\, "a|/dev/md|"\, "a|/mapper/disk|",' \
    lvm-system/lvm.conf
  echo 'global { use_lvmpolld=0 thin_check_executable="" }' >>lvm-system/lvm.conf
  mkdir -p lvm-system/profile lvm-system/archive
  echo 'activation { thin_pool_autoextend_threshold=70 }' >lvm-system/profile/grows.profile
  vgchange -s 1M vg

  pool vg/out -V 8M -n flood --errorwhenfull y
  fill /dev/vg/flood 5000 || true
  pool vg/meta -V 1M -n small --discards ignore --metadataprofile grows
  pool vg/lopsided -V 4M -n thin
  fill /dev/vg/thin 1200
  pool vg/asleep -an
  pool vg/failed -V 1M -n on-failed
  pool vg/marked
  pool vg/frozen
  pool vg/ahead -V 1M -n counted

  disk 0 7M
  vgcreate -s 1M tight /dev/loop0
  pool tight/pool -V 4M -n data --metadataprofile grows
  fill /dev/tight/data 3500
}

volumes() {
  mounted full
  mounted blocked
  lvcreate -s -L 1M -n blocking vg/blocked
  echo "UUID=$(blkid -p -o value -s UUID /dev/vg/blocked) /mnt/blocked ext4 defaults" >fstab
  mount --bind fstab /etc/fstab
  for name in behind machine; do
    plain vg $name 32M
    mkfs.ext4 -q "/dev/vg/$name" 2M
  done
  sleep 86400 3</dev/vg/machine >/dev/null 2>&1 & # holds it open
  plain vg viewed 4M
  mkfs.ext4 -q /dev/vg/viewed
  mkdir /mnt/viewed
  mount -r /dev/vg/viewed /mnt/viewed
  lvcreate -s -L 1M -n merging vg/viewed
  lvconvert --merge vg/merging
  plain vg twofold 4M
  mkfs.ext4 -q /dev/vg/twofold
  printf '\316\372\255\033' | dd of=/dev/vg/twofold conv=fsync status=none # the magic of BFS

  plain vg origin 8M
  lvcreate -s -L 1M -n lost --addtag lumeo.managed vg/origin
  lvcreate -s -L 2M -n filling vg/origin
  lvcreate -s -L 4M -n recent vg/origin
  now=$(date +%s)
  date -s "@$((now - 30 * 86400))"
  lvcreate -s -L 4M -n old vg/origin
  date -s "@$((now + 30 * 86400))"
  lvcreate -s -L 1M -n early vg/thin
  date -s "@$now"
  fill /dev/vg/origin 1700

  plain vg skipped 1M -ky
  plain vg stuck 1M
  plain vg asleep_meta0 1M -an
  plain vg inspected 1M -an --addtag lumeo.managed --addtag lumeo.verify
  plain vg lumeo-trash-gone 1M -an --addtag lumeo.managed --addtag lumeo.trash=gone --addtag lumeo.trash-until=1

  # A merge into an origin whose part of the disk takes no writes.
  disk 30
  dmsetup create disk-worn --table '0 32768 linear /dev/loop30 0'
  vgcreate -s 1M worn /dev/mapper/disk-worn
  plain worn origin 1M
  lvcreate -s -L 1M -n snap worn/origin
  fill /dev/worn/origin 64
  reload disk-worn '0 2048 linear /dev/loop30 0
  2048 2048 flakey /dev/loop30 2048 0 1 1 error_writes
  4096 28672 linear /dev/loop30 4096'
  lvconvert --merge -i 1 worn/snap || true
}

groups() {
  for number in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17; do disk $number; done
  vgcreate -s 1M half /dev/loop1 /dev/loop2
  plain half gone 1M -an /dev/loop2
  plain half mirrored 1M -an --type mirror --mirrorlog core -m 1
  losetup -d /dev/loop2

  vgcreate -s 1M moving /dev/loop3 /dev/loop4
  plain moving data 1M /dev/loop3
  pvmove -b -i +86400 /dev/loop3 >/dev/null 2>&1

  tags=$(seq -f '--addtag %01000g' 27)
  # shellcheck disable=SC2086 # they are many words
  vgcreate --metadatasize 60k --dataalignment 64k $tags wordy /dev/loop5

  disk 25
  vgcreate "$(printf %090d 0)" /dev/loop25

  vgcreate away /dev/loop6
  vgexport away

  # One device misses a change, as after a disk was put back to an earlier state.
  vgcreate lagging /dev/loop7 /dev/loop8
  dd if=/dev/loop8 of=before bs=64k count=1 iflag=direct status=none
  vgchange --addtag later lagging
  dd if=before of=/dev/loop8 bs=64k oflag=direct status=none

  vgcreate -s 1M odd /dev/loop9 /dev/loop10
  pvchange -x n /dev/loop9
  truncate -s 128M disk10
  losetup -c /dev/loop10
  rm disk9

  vgcreate -s 1M shrunk /dev/loop11
  vgcreate scratched /dev/loop12 /dev/loop13
  vgcreate -s 1M copied /dev/loop14
  plain copied data 1M
  vgcreate --devices /dev/loop15 twin /dev/loop15

  # The only device of a group with metadata is gone.
  disk 18
  pvcreate --metadatacopies 0 /dev/loop17
  vgcreate headless /dev/loop17 /dev/loop18
  losetup -d /dev/loop18

  # Below, it is changed while one of its devices is away.
  disk 22
  disk 23
  vgcreate -s 1M back /dev/loop22 /dev/loop23
  plain back data 1M -an /dev/loop23

  # A pool whose group has less than the usual step to give.
  disk 24 32M
  vgcreate -s 1M narrow /dev/loop24
  lvcreate -T -L 22M -c 64k --poolmetadatasize 2M -V 22M -n data narrow/pool
  fill /dev/narrow/data 19000

  # A volume runs on another device than the one that LVM finds.
  disk 19
  disk 31
  vgcreate -s 1M astray /dev/loop19
  plain astray data 1M
  reload astray-data '0 2048 linear /dev/loop31 2048'
}

# Below physical volumes.
stacks() {
  # A RAID 1 with one of its two disks.
  disk 32
  echo md0 >/sys/module/md_mod/parameters/new_array
  (
    cd /sys/block/md0/md
    echo none >metadata_version
    echo raid1 >level
    echo 2 >raid_disks
    cat /sys/block/loop32/dev >new_dev
    echo 0 >dev-loop32/slot
    echo 16384 >component_size
    echo active >array_state
  )

  # Two paths, of which the SCSI disk goes offline.
  disk 33
  until [ -b /dev/sda ]; do sleep 0.1; done
  dmsetup create disk-paths -u mpath-paths \
    --table '0 16384 multipath 2 queue_mode bio 0 1 1 round-robin 0 2 1 /dev/loop33 1 /dev/sda 1'
  dmsetup message disk-paths 0 fail_path /dev/sda
  echo offline >/sys/block/sda/device/state
  disk 20
  vgcreate below /dev/md0 /dev/mapper/disk-paths /dev/loop20
  blockdev --setro /dev/loop20
}

# Last, as LVM would stumble over it.
damage() {
  echo 'activation { monitoring=1 } backup { backup=1 }' >lvm-system/lvmlocal.conf
  mkdir -p lvm-system/backup/astray lvm-system/backup/copied # or any report renews them
  lvchange --monitor y tight/pool
  (cd lvm-system/archive && seq -f 'old_%g.vg' 5001 | xargs touch)
  vgcreate --devices /dev/loop16 twin /dev/loop16
  vgreduce --devices /dev/loop22 --removemissing back || true
  truncate -s 8M disk11
  losetup -c /dev/loop11
  printf scratch | dd of=/dev/loop13 bs=1 seek=4200 conv=fsync status=none
  disk 21
  dd if=/dev/loop14 of=/dev/loop21 bs=2M count=1 conv=fsync status=none

  dmsetup message vg-ahead-tpool 0 set_transaction_id 1 7
  dmsetup message vg-lopsided-tpool 0 reserve_metadata_snap
  reload vg-frozen "$(dmsetup table vg-frozen | cut -d ' ' -f 1-7) 1 read_only"
  reload vg-marked_tmeta "$(dmsetup table vg-marked_tmeta | sed s/linear/flakey/) 0 1 1 error_writes"
  dmsetup message vg-marked 0 create_thin 9 || true
  reload vg-failed_tmeta '0 4096 error'
  dmsetup message vg-failed-tpool 0 create_thin 9 || true
  dmsetup suspend vg-stuck
}

"$1"
