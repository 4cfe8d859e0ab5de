package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.ExitCode;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// What an administrator can do with a mounted volume. It runs each row of the manual's table "What
/// works where" with the real command line: "yes" must work, and "no" must be rejected as
/// unsupported.
///
/// @param column the storage's title in that table
/// @param prefix of the addresses of its volumes
/// @param shell runs a script with `sh -e` as root, in a directory that it keeps, with `lumeo` on
///   the path and the storage's configuration as the default
public record FileSystemContract(
    String column, String prefix, Function<String, ExternalTool.Result> shell) {

  private static final String FUNCTIONS =
      """
      await() { for _ in $(seq 120); do "$@" && return; sleep 0.5; done; return 1; }
      fails() { ! "$@"; }
      show() { lumeo volume show "$v" --output json | tr -d ' \\n'; }
      size() { df --output=size -BM "$1" | tail -n 1 | tr -dc 0-9; }
      """;

  /// In the order of the table, each continues from the state that the last has left.
  private static final Map<String, String> SCRIPTS =
      Map.ofEntries(
          Map.entry(
              "show the mount point and its usage",
              """
              lumeo volume create "$v" 320M
              lumeo volume mount "$v" mnt --fs xfs
              lumeo volume list "${v%:*}:" | grep "% .*$PWD/mnt"
              """),
          Map.entry(
              "freeze for a snapshot, and mount that",
              """
              echo unsynced >mnt/note
              lumeo snapshot create "$v" s >said 2>&1
              fails grep crash-consistent said
              echo later >mnt/note
              lumeo snapshot mount "$v@s" old
              grep -x unsynced old/note
              fails mount -o remount,rw old
              lumeo volume umount ./old
              """),
          Map.entry(
              "protect a mounted volume from deletion",
              """
              fails lumeo volume delete "$v" --now --yes 2>said
              grep -E 'mounted|in use' said
              """),
          Map.entry(
              "grow while mounted",
              """
              lumeo volume resize "$v" 960M
              [ "$(size mnt)" -gt 850 ]
              """),
          Map.entry(
              "grow automatically",
              """
              lumeo volume set "$v" --auto-extend --auto-extend-step 320M --auto-extend-max 640M
              fallocate -l "$(($(df --output=avail -BM mnt | tr -dc 0-9) - 8))M" mnt/filler
              lumeo auto-extend run
              grown() { [ "$(size mnt)" -gt 550 ]; }
              await grown # the agent of a server may have been first
              rm mnt/filler
              """),
          Map.entry(
              "trim",
              """
              device=$(findmnt -no SOURCE -M mnt)
              head -c 16M /dev/zero | tr '\\0' x >mnt/large
              sync -f mnt
              middle=$(xfs_bmap mnt/large | awk -F '[ .]+' 'NR == 2 { print int(($4 + $5) / 16) }')
              stored() { dd if="$device" bs=4k skip="$middle" count=1 iflag=direct | tr -dc x | wc -c; }
              [ "$(stored)" = 4096 ]
              rm mnt/large
              lumeo volume trim "$v"
              [ "$(stored)" = 0 ]
              """),
          Map.entry(
              "report and replace a failed mount",
              """
              xfs_io -x -c 'shutdown -f' mnt
              show | grep 'shutdownafteranerror'
              lumeo volume mount "$v" mnt
              grep -x later mnt/note
              """),
          Map.entry(
              "mount with `mount.lumeo`, release with `umount`",
              """
              umount mnt
              mount.lumeo "$v" "$PWD/mnt" -o rw,noatime,nofail
              findmnt -O +noatime,+nosuid -M mnt
              echo last >mnt/note
              umount mnt
              await lumeo volume rename "$v" w
              """),
          Map.entry(
              "attach as a block device",
              """
              device=$(lumeo volume attach "${p}w")
              xfs_repair -n "$device"
              mount "$device" mnt
              grep -x last mnt/note
              umount mnt
              lumeo volume detach "${p}w"

              lumeo volume create "${p}raw" 16M
              device=$(lumeo volume attach "${p}raw")
              yes | head -c 1M >expected
              dd if=expected of="$device" bs=1M conv=fsync
              lumeo snapshot create "${p}raw" shared
              # A device may refuse to zero by punching, but must not keep the data.
              fallocate -p -o 4096 -l 8192 "$device" || fallocate -z -o 4096 -l 8192 "$device"
              fallocate -p -o 4096 -l 8192 expected
              dd if="$device" of=actual bs=1M count=1 iflag=direct
              lumeo volume detach "${p}raw"
              cmp expected actual
              """),
          Map.entry(
              "shrink a volume that is not mounted",
              """
              fails lumeo volume resize "${p}w" 400M --yes
              lumeo volume resize "${p}w" 1G --volume-only
              lumeo volume resize "${p}w" 960M --yes
              """),
          Map.entry(
              "limit a volume's share of the pool",
              """
              lumeo volume set "${p}w" quota=500M
              """));

  public void run() throws IOException {
    var table =
        Files.readAllLines(RepositoryPaths.root().resolve("docs/how-to/mounting.md")).stream()
            .dropWhile(line -> !line.startsWith("| operation |"))
            .takeWhile(line -> line.startsWith("|"))
            .map(line -> List.of(line.substring(2).split(" \\| ?")))
            .toList();
    var rows = table.subList(2, table.size());
    assertThat(rows.stream().map(List::getFirst))
        .containsExactlyInAnyOrderElementsOf(SCRIPTS.keySet());
    try {
      for (var row : rows) {
        boolean works = row.get(table.getFirst().indexOf(column)).equals("yes");
        var result = execute(SCRIPTS.get(row.getFirst()));
        assertThat(result.exit())
            .as("%s on %s: %s%s", row.getFirst(), column, result.stdout(), result.stderr())
            .isEqualTo(works ? 0 : ExitCode.UNSUPPORTED.code());
      }
    } finally {
      execute("umount -q old mnt");
    }
  }

  private ExternalTool.Result execute(String script) {
    return shell.apply(
        "PATH=$PATH:/usr/sbin p='%s'; v=${p}v\n%sset -x\n%s".formatted(prefix, FUNCTIONS, script));
  }
}
