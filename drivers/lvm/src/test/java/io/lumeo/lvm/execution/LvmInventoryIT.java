package io.lumeo.lvm.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.ExampleHost;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.inventory.LvmStateReader;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.CommandTranscript;
import io.lumeo.testing.rig.LvmTools;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A host with one of each kind of volume, read by Debian 12's LVM and by Debian 13's. With
/// `-Drewrite` it also records what they say, for [io.lumeo.lvm.inventory.RecordedHostTest].
class LvmInventoryIT {
  @TempDir static Path directory;

  private static UserModeLinuxGuest guest;

  @BeforeAll
  static void makeTheHost() throws IOException {
    guest = ExampleHost.boot(directory);
  }

  @AfterAll
  static void powerOff() {
    if (guest != null) {
      guest.close();
    }
  }

  @Test
  void readsDebian12() throws Exception {
    readAndCheck(guest.commands(), "debian12.transcript");
  }

  @Test
  void readsDebian13() throws Exception {
    readAndCheck(guest.commands(LvmTools.ofDebian13()), "debian13.transcript");
  }

  private static void readAndCheck(CommandRunner host, String recording) throws Exception {
    var transcript = new CommandTranscript();
    var commands = transcript.recording(host);
    var reader = new LvmStateReader(commands, InstantSource.fixed(Instant.EPOCH));
    var state = reader.readInDetail();
    ExampleHost.check(state);
    ExampleHost.checkSamples(
        state, new LvmStateReader(commands, InstantSource.system()).usage(state));
    assertThat(reader.version().isAtLeast(2, 3, 16)).isTrue();
    if (System.getProperty("rewrite", "").equals("true")) {
      transcript.write(CommandTranscript.fileOfLvmHost(recording));
    }
  }

  @Test
  void probesOnlyRequestedVolumes() throws StorageException {
    var reader = new LvmStateReader(guest.commands(), InstantSource.system());
    var all = reader.read(Set.of());
    assertThat(all.contents()).isEmpty();
    var one =
        all.report().groups().stream()
            .flatMap(group -> group.volumes().stream())
            .filter(volume -> volume.name().equals("my-data"))
            .findFirst()
            .orElseThrow();
    assertThat(reader.read(Set.of(one.uuid())).contents()).containsOnlyKeys(one.uuid());
  }

  @Test
  void bothVersionsPrintTheSameErrors() throws Exception {
    for (var host : List.of(guest.commands(), guest.commands(LvmTools.ofDebian13()))) {
      expectComplaint(
          host, LvmErrorClassifier.NO_SPACE_FOR_NEW, "lvcreate", "-l", "9999", "-n", "no", "main");
      expectComplaint(host, LvmErrorClassifier.NO_SPACE, "lvextend", "-l", "9999", "main/grown");
      expectComplaint(host, LvmErrorClassifier.NOT_LARGER, "lvextend", "-l", "1", "main/grown");
      expectComplaint(
          host, LvmErrorClassifier.EXISTS, "lvcreate", "-l", "1", "-n", "grown", "main");
      expectComplaint(
          host, LvmErrorClassifier.ORIGIN_ACTIVE, "lvextend", "-l", "+1", "main/my-data");
      expectComplaint(
          host, LvmErrorClassifier.SNAPSHOT_INVALID, "lvconvert", "--merge", "main/over-snap");
      expectComplaint(host, LvmErrorClassifier.NOT_FOUND, "lvremove", "main/none");
      expectComplaint(host, LvmErrorClassifier.NOT_FOUND, "lvchange", "-ay", "none/none");
      expectComplaint(host, LvmErrorClassifier.IN_USE, "lvremove", "-y", "main/files");
      expectComplaint(host, LvmErrorClassifier.UNEXPECTED_PROMPT, "lvremove", "wide/striped");
    }
  }

  private static void expectComplaint(
      CommandRunner host, LvmErrorClassifier complaint, String... command) throws Exception {
    var line = LvmCommandBuilder.of(command[0], List.of(command).subList(1, command.length));
    var result = host.run(HostCommand.of(line));
    assertThat(result.exitCode()).as(result.toString()).isEqualTo(5);
    assertThat(LvmErrorClassifier.of(result.stderr())).as(result.stderr()).isEqualTo(complaint);
  }

  @Test
  void aGroupThatLacksADeviceIsNotChanged() throws StorageException {
    // By its exit status alone all would be well.
    assertThat(guest.shell("lvs half").expectSuccess().stderr()).contains("missing PV");
    var system =
        new LvmStorageSystem(
            "guest",
            guest.commands(),
            directory.resolve("state"),
            LvmDriverConfig.defaults(),
            InstantSource.system(),
            new Random());
    var across = guest.shell("lvs --noheadings -o lv_uuid half/across").stdout().strip();
    assertThatThrownBy(() -> system.plan(new Change.Rename(across, "other")))
        .isInstanceOf(StorageException.Refused.class)
        .hasMessageContaining("is missing 1 of its devices");
  }

  @Test
  void aDeviceThatIsNotLvmsIsProbed() throws StorageException {
    var reader = new LvmStateReader(guest.commands(), InstantSource.system());
    assertThat(reader.probe("/dev/ubdf").type()).isEqualTo("LVM2_member");
    assertThat(reader.probe("/dev/ubde").type()).isEmpty();
    assertThatThrownBy(() -> reader.probe("/dev/none"))
        .isInstanceOf(StorageException.NotFound.class)
        .hasMessageContaining("/dev/none");
  }
}
