package io.lumeo.helper;

import io.lumeo.commands.HostCommand;
import io.lumeo.filesystem.FileSystemFreeze;
import io.lumeo.filesystem.MountSandbox;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The helper's command allowlist.
///
/// A client can destroy volumes, as managing them requires, but cannot become root: it chooses no
/// program and no LVM setting, files are written only in the helper's own directories, and no path
/// escapes its prefix.
///
/// Clients control volume contents, symlinks included. So volumes are mounted only with
/// `nosymfollow`, and no program that resolves links itself, like `realpath`, runs there.
///
/// Key files must be in `/etc/cryptsetup-keys.d`, as for systemd. An arbitrary key path would let a
/// client test guesses at the content of root's files.
public final class CommandAllowlist {
  /// The directory for backups of volume group metadata. The helper owns it, so clients cannot
  /// plant links there.
  public static final String BACKUP_DIRECTORY = "/var/lib/lumeo-helper/vgcfg";

  /// The directory in which snapshots are mounted for inspection.
  public static final String INSPECTION_DIRECTORY = "/run/lumeo-helper/inspect";

  /// The only LVM settings that are allowed; every LVM command passes them.
  private static final String CONFIG =
      "log/prefix=\"\" log/command_names=0 global/suffix=0 global/units=\"b\""
          + " report/time_format=\"%s\" report/buffered=1";

  private static final String NAME = "[A-Za-z0-9+_.][A-Za-z0-9+_.-]*+";

  /// A volume group or volume name within a device-mapper name, where dashes are doubled.
  private static final String ESCAPED_NAME = "(?:[A-Za-z0-9+_.]|--)++";

  /// Path components other than `.` and `..`.
  private static final String PATH_COMPONENTS = "(?:/(?!\\.\\.?(?:/|$))[^/]++)++";

  private static final String PLAN = "[0-9A-Z]{26}";

  private static final Pattern PROFILE =
      Pattern.compile(
          """
          # Written by Lumeo; the name says what is in it\\.
          activation \\{
          \tthin_pool_autoextend_threshold=\\d{1,3}
          \tthin_pool_autoextend_percent=\\d{1,4}
          \\}
          """);

  private static final Map<String, Pattern> TYPES = types();

  private static Map<String, Pattern> types() {
    var types = new HashMap<String, String>();
    types.put("CONFIG", Pattern.quote(CONFIG));
    types.put("NUMBER", "\\d{1,19}");
    types.put("SIZE", "\\d{1,19}[bB]?");
    types.put("PERCENT", "\\d{1,3}");
    types.put("NAME", NAME);
    types.put("VOLUME", NAME + "/" + NAME);
    types.put("DEVICE", "/dev(?!/(?:shm|mqueue|fd)(?:/|$))" + PATH_COMPONENTS);
    types.put("MOUNT_POINT", "/|" + PATH_COMPONENTS);
    types.put("TAG", "[A-Za-z0-9+_./=!:&#-]{1,1024}");
    types.put("FIELDS", "[a-z_,]++");
    types.put("SETTING", "[a-z]++/[a-z_]++");
    types.put("FILESYSTEMS", "[a-z0-9.,]++");
    types.put("BACKUP", BACKUP_DIRECTORY + "/(?![.-])[^/%]++");
    types.put("PROFILE", "lumeo-[a-z0-9-]++");
    types.put("PROFILES", "/etc/lvm/profile");
    types.put("PROFILE_FILE", "/etc/lvm/profile/lumeo-[a-z0-9-]++\\.profile");
    types.put("KEY", "/(?:etc|run)/cryptsetup-keys\\.d/(?![.-])[^/]++");
    types.put("VOLUME_DEVICE", "/dev/" + NAME + "/" + NAME);
    types.put("UNLOCKED", "(?:" + ESCAPED_NAME + "-){2}crypt");
    types.put("INSPECTED_UNLOCKED", "lumeo-verify-" + PLAN);
    types.put("INSPECTION", INSPECTION_DIRECTORY + "/" + PLAN);
    types.put("RELATIVE_PATH", "\\." + PATH_COMPONENTS);
    types.put("ENTRY", Pattern.quote("%p\\0%y\\0%l\\0"));
    types.put("MOUNT_SCRIPT", Pattern.quote(MountSandbox.MOUNT_SCRIPT));
    types.put("RANGE_SCRIPT", Pattern.quote(MountSandbox.RANGE_SCRIPT));
    types.put("FREEZE_SCRIPT", Pattern.quote(FileSystemFreeze.SCRIPT));
    types.put("TIMES_SCRIPT", Pattern.quote(ThinDeviceTimes.SCRIPT));
    types.put("MODE", "r[ow]");
    types.put("ATTACHED", INSPECTION_DIRECTORY + "/" + PLAN + "-volume");
    types.put("NBD_FILE", INSPECTION_DIRECTORY + "/" + PLAN + "-volume/" + PLAN + "-volume");
    types.put("NBD_URI", "nbd\\+unix:///[A-Za-z0-9._~%-]++\\?socket=" + PATH_COMPONENTS);
    types.put("INSPECTED", "ext[234]|xfs");
    types.put(
        "SAFE_OPTIONS",
        "nosuid,nodev,noexec,nosymfollow(?:,(?:ro|errors=remount-ro|noload|nouuid|norecovery))*+");
    types.put("MESSAGE", "(?:reserve|release)_metadata_snap");
    types.put("TARGET", "(?=.*-tpool$)" + NAME);
    types.put("HALF_BUILT", "(?=.*-real$)" + NAME);
    types.put("BACKUPS", BACKUP_DIRECTORY);
    types.put("ARCHIVE", "/etc/lvm/(?:archive|backup)");
    types.put("DEVICE_STATE", "/sys/block/\\w++/(?:md/degraded|loop/backing_file)");
    types.put("TAB", "\t");
    types.put("STAT", Pattern.quote("%t:%T %n"));
    types.put("SEQUENCE", Pattern.quote("^[[:space:]]*seqno = "));
    var compiled = new HashMap<String, Pattern>();
    types.forEach((name, pattern) -> compiled.put(name, Pattern.compile(pattern, Pattern.DOTALL)));
    return compiled;
  }

  private static final List<AllowedCommandPattern> PATTERNS =
      """
      lvm version
      lvm systemid
      lvm fullreport --config {CONFIG} [-qq|--all|--foreign|--reportformat json|--configreport {FIELDS} -o {FIELDS}]*
      lvm pvs --config {CONFIG} -a --noheadings -o {FIELDS}
      lvm lvmconfig --type full --config global{} [--metadataprofile {NAME}]* {SETTING}+
      [sh -c {FREEZE_SCRIPT} optional {MOUNT_POINT}]* lvm lvcreate --config {CONFIG} [-y|-An|-s|-T|-Wy|-ky|-kn|-K|-pr|-l {NUMBER}|-V {SIZE}|-L {SIZE}|-n {NAME}|-c {SIZE}|--thinpool {VOLUME}|--thinpool {NAME}|--type thin|--type thin-pool|--metadataprofile {NAME}|--discards {NAME}|--addtag {TAG}]* [{VOLUME}|{NAME}|{DEVICE}]*
      lvm lvextend --config {CONFIG} [-l {NUMBER}|--poolmetadatasize {SIZE}]* {VOLUME} [{DEVICE}]*
      lvm lvremove --config {CONFIG} -y {VOLUME}
      lvm lvrename --config {CONFIG} {NAME} {NAME} {NAME}
      lvm lvchange --config {CONFIG} [-y|-ay|-an|-K|--refresh|--monitor y|--errorwhenfull y|--errorwhenfull n|--discards {NAME}|--metadataprofile {NAME}|--detachprofile|--addtag {TAG}|--deltag {TAG}|--permission {NAME}]* {VOLUME}
      lvm lvconvert --config {CONFIG} [-y|--repair|--merge|-i {NUMBER}|--type thin-pool|-c {SIZE}|--poolmetadata {VOLUME}|--metadataprofile {NAME}|--discards {NAME}|-Zy|-Zn]* {VOLUME}
      lvm lvpoll --config {CONFIG} --polloperation merge -i {NUMBER} {VOLUME}
      lvm vgextend --config {CONFIG} {NAME} {DEVICE}+
      lvm vgreduce --config {CONFIG} {NAME} {DEVICE}+
      lvm vgcfgbackup --config {CONFIG} -f {BACKUP} {NAME}
      lvm vgcfgbackup --config {CONFIG} {NAME}
      lvm vgck --config {CONFIG} --updatemetadata {NAME}
      lvm pvresize --config {CONFIG} {DEVICE}
      lvm lvchange --config {CONFIG} -kn {VOLUME}
      lvm lvchange --config {CONFIG} -ky {VOLUME}
      lvm vgcfgrestore --config {CONFIG} -f {BACKUP} {NAME}
      dmsetup status --noflush
      dmsetup info -c --noheadings --separator {TAB} -o name,uuid
      dmsetup info -c --noheadings --separator {TAB} -o major,minor,uuid
      dmsetup message {TARGET} 0 {MESSAGE}
      dmsetup remove {HALF_BUILT}
      dmsetup table --target crypt
      cryptsetup -V
      test -s {KEY}
      cryptsetup luksFormat --type luks2 --batch-mode --key-file {KEY} {VOLUME_DEVICE}
      cryptsetup open --type luks --test-passphrase --key-file {KEY} {VOLUME_DEVICE}
      cryptsetup open --type luks [--allow-discards]* --key-file {KEY} {VOLUME_DEVICE} {UNLOCKED}
      cryptsetup open --type luks [--readonly]* --key-file {KEY} {VOLUME_DEVICE} {INSPECTED_UNLOCKED}
      cryptsetup resize [--key-file {KEY}]* {NAME}
      cryptsetup close {NAME}
      thin_ls -m --no-headers -o DEV,EXCLUSIVE_BYTES {DEVICE}
      thin_delta -V
      thin_delta -m --thin1 {NUMBER} --thin2 {NUMBER} {DEVICE}
      thin_dump --metadata-snap {DEVICE}
      sh -c {TIMES_SCRIPT} sh {NUMBER} {DEVICE}
      thin_dump --repair -o {BACKUP} {DEVICE}
      findmnt --json --bytes --list --types {FILESYSTEMS} --output TARGET,SOURCE,MAJ:MIN,FSTYPE,OPTIONS,USED,AVAIL
      blkid -p -o export -- {DEVICE}+
      blkid -p -n nozfs_member -o export -- {DEVICE}+
      find {DEVICE}+ -maxdepth 0 -exec blkid -p -o export -- {} ;
      head -v -c 2048 -- {DEVICE}+
      dumpe2fs -h {DEVICE}
      find {DEVICE}+ -maxdepth 0 -print -exec dumpe2fs -h {} ;
      find {MOUNT_POINT}+ -maxdepth 0 -print -exec xfs_spaceman -c info {} ;
      xfs_spaceman -c info {MOUNT_POINT}
      find {DEVICE}+ -maxdepth 0 -print -exec xfs_info {} ;
      xfs_info {DEVICE}
      resize2fs -V
      resize2fs {DEVICE}
      xfs_growfs -V
      xfs_growfs {MOUNT_POINT}
      fstrim -v {MOUNT_POINT}
      e2fsck -V
      e2fsck -fn {CONTENT}
      e2fsck -f -p {DEVICE}
      xfs_repair -n {CONTENT}
      wipefs --no-act --noheadings --output TYPE {DEVICE}
      stat -L -c {STAT} -- {DEVICE}+
      test -b {DEVICE}
      blockdev --getsize64 {DEVICE}
      blockdev --getss {DEVICE}
      lsblk --json --inverse --paths --output NAME,KNAME,TYPE,RO,STATE -- {DEVICE}+
      lsblk --json --paths --output NAME,MAJ:MIN,MOUNTPOINT -- {DEVICE}
      losetup --noheadings --output NAME --associated {DEVICE}
      grep -H -s . -- {DEVICE_STATE}+
      dmsetup status --target multipath
      grep -H -s -i -e uuid -e label -- /etc/fstab /etc/crypttab /proc/cmdline
      pgrep -x dmeventd
      pidof dmeventd
      cat /proc/diskstats
      cat {BACKUP}
      gzip -f {BACKUP}
      rm -f -- {BACKUP}+
      ls -1 -- {BACKUPS}
      mkdir -p -m 700 {BACKUPS}
      mkdir -p -m 755 {PROFILES}
      tee {PROFILE_FILE}
      find {ARCHIVE} -name *.vg
      grep -r -H -Z -s -m1 -E {SEQUENCE} -- {ARCHIVE}+
      mkdir -p -m 700 {INSPECTION}
      rmdir {INSPECTION}
      partx --raw --noheadings --output NR,START,SECTORS,TYPE - {DEVICE}
      blkid -p -O {NUMBER} -S {NUMBER} -o export -- {DEVICE}
      unshare --mount --propagation slave sh -c {MOUNT_SCRIPT} sh tmpfs {SAFE_OPTIONS} none {INSPECTION} true
      unshare --mount --propagation slave sh -c {MOUNT_SCRIPT} sh {INSPECTED} {SAFE_OPTIONS} {CONTENT} {INSPECTION} true
      unshare --mount --propagation slave sh -c {MOUNT_SCRIPT} sh {INSPECTED} {SAFE_OPTIONS} {CONTENT} {INSPECTION} find {RELATIVE_PATH}+ -maxdepth 0 -printf {ENTRY}
      unshare --mount --propagation slave sh -c {MOUNT_SCRIPT} sh {INSPECTED} {SAFE_OPTIONS} {CONTENT} {INSPECTION} sha256sum -- {RELATIVE_PATH}+
      mkdir -p -m 700 {ATTACHED}
      nbdfuse {NBD_FILE} {NBD_URI}
      test -f {NBD_FILE}
      blkid -p -o export -- {NBD_FILE}
      losetup --find --show {NBD_FILE}
      losetup --find --show --sector-size {NUMBER} {NBD_FILE}
      losetup --find --show --sector-size {NUMBER} {VOLUME_DEVICE}
      losetup --noheadings --output NAME --associated {VOLUME_DEVICE}
      losetup --noheadings --list --output NAME,BACK-FILE
      losetup --detach {DEVICE}
      umount --lazy {ATTACHED}
      rmdir {ATTACHED}
      """
          .lines()
          .flatMap(CommandAllowlist::forDevicesAndPartitions)
          .map(line -> new AllowedCommandPattern(line, TYPES))
          .toList();

  private CommandAllowlist() {}

  /// `{CONTENT}` stands for a whole device, or for a range of one.
  private static Stream<String> forDevicesAndPartitions(String line) {
    if (!line.contains("{CONTENT}")) {
      return Stream.of(line);
    }
    return Stream.of(
        line.replace("{CONTENT}", "{DEVICE}"),
        "sh -c {RANGE_SCRIPT} sh {MODE} {NUMBER} {NUMBER} {DEVICE} "
            + line.replace("{CONTENT}", MountSandbox.RANGE));
  }

  /// Whether the helper may run the command.
  public static boolean allows(HostCommand command) {
    return command.environment().isEmpty()
        && command.streams().equals(HostCommand.Streams.NONE)
        && (command.input() == null || isProfile(command))
        && PATTERNS.stream().anyMatch(pattern -> pattern.allows(command.arguments()));
  }

  /// The only content that a client may write is a profile with auto-extend settings.
  private static boolean isProfile(HostCommand command) {
    var input = command.input();
    return input != null
        && command.program().equals("tee")
        && PROFILE.matcher(StandardCharsets.UTF_8.decode(input.duplicate())).matches();
  }
}
