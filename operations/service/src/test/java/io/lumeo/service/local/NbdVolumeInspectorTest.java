package io.lumeo.service.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.helper.CommandAllowlist;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.testing.ScriptedCommandRunner;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/// Tests the commands that attach and detach a served volume, against a fake host.
class NbdVolumeInspectorTest {
  private static final String INSPECTION = "01KJMMANG0HHNSNJRJNVNBSND1";
  private static final String ADDRESS = "nbd+unix:///lumeo-verify-x?socket=/run/lumeo/nbd.sock";
  private static final SnapshotInspectionRequest REQUEST =
      new SnapshotInspectionRequest("s", true, List.of("/etc/there"), Map.of(), List.of(), null);

  private final CountDownLatch detached = new CountDownLatch(1);
  private final ScriptedCommandRunner host = ScriptedCommandRunner.answering(this::answer);
  private String content = "TYPE=ext4";
  private boolean isServed = true;
  private volatile boolean isShown;

  /// `nbdfuse` runs until its directory is unmounted.
  private CommandResult answer(HostCommand command) throws InterruptedException {
    var line = String.join(" ", command.arguments());
    if (command.program().equals("nbdfuse")) {
      if (!isServed) {
        return ScriptedCommandRunner.failure(1, "nbdfuse: connection refused");
      }
      isShown = true;
      detached.await();
    } else if (line.startsWith("losetup --find")) {
      return isShown
          ? ScriptedCommandRunner.success("/dev/loop7\n")
          : ScriptedCommandRunner.failure(1, "no such file");
    } else if (line.startsWith("losetup --noheadings")) {
      return ScriptedCommandRunner.success(
          "/dev/loop10 /srv/disk\n/dev/loop7  /%s-volume (deleted)\n".formatted(INSPECTION));
    } else if (line.startsWith("umount --lazy")) {
      detached.countDown();
    } else if (command.program().equals("blkid")) {
      return ScriptedCommandRunner.success(
          "DEVNAME=%s\n%s\n\n".formatted(command.arguments().getLast(), content));
    } else if (line.contains("-printf")) {
      return ScriptedCommandRunner.success("./etc\0d\0\0./etc/there\0f\0\0");
    }
    return ScriptedCommandRunner.success("");
  }

  private List<String> ran() {
    return host.executed().stream().map(HostCommand::toString).toList();
  }

  @Test
  void theHelperAttachesAndCleansUp() throws StorageException {
    var found =
        NbdVolumeInspector.create(host, true)
            .inspect(INSPECTION, ADDRESS, REQUEST, ProgressMonitor.none());
    assertThat(found.passed()).as(found.toString()).isTrue();
    assertThat(host.executed()).allMatch(CommandAllowlist::allows);
    assertThat(ran())
        .contains("e2fsck -fn /dev/loop7", "losetup --detach /dev/loop7")
        .anyMatch(line -> line.startsWith("nbdfuse /run/lumeo-helper/inspect/" + INSPECTION))
        .last()
        .asString()
        .startsWith("rmdir ");
  }

  @Test
  void aGuestsPhysicalVolumeNeverBecomesADevice() throws StorageException {
    content = "TYPE=LVM2_member\nUSAGE=raid";

    var found =
        NbdVolumeInspector.create(host, true)
            .inspect(INSPECTION, ADDRESS, REQUEST, ProgressMonitor.none());

    assertThat(found.toString()).contains("LVM2_member");
    assertThat(host.executed()).allMatch(CommandAllowlist::allows);
    assertThat(ran()).noneMatch(line -> line.startsWith("losetup --find"));
  }

  @Test
  void reportsWhyAttachingFailed() {
    isServed = false;
    assertThatThrownBy(() ->
            NbdVolumeInspector.create(host, false)
                .inspect(INSPECTION, ADDRESS, REQUEST, ProgressMonitor.none()))
        .isInstanceOf(StorageException.CommandFailed.class)
        .hasMessageContaining("connection refused");
    assertThat(ran()).last().asString().startsWith("rmdir ");
  }

  @Test
  void removesLeftoversOfAKilledInspection() throws StorageException {
    NbdVolumeInspector.create(host, true).removeLeftover(INSPECTION);
    assertThat(host.executed()).allMatch(CommandAllowlist::allows);
    assertThat(ran())
        .contains("losetup --detach /dev/loop7")
        .doesNotContain("losetup --detach /dev/loop10")
        .anyMatch(line -> line.startsWith("umount --lazy "));
  }
}
