package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.agent.LvmHosts;
import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.testing.ScriptedCommandRunner;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DiskStatsReaderTest {
  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");
  private static final String GROUP = "a".repeat(32);
  private static final String VOLUME = "uVnq3kAhf2XdcM0CZYXiyQPbLnhUNuWZ";

  private final DiskStatsReader disks = new DiskStatsReader();
  private String statistics =
      """
         8       0 sda 1 2 3 4 5 6 7 8 9 10 11
       253       0 dm-0 10 20 30 40 50 60 70 80 90 100 110 0 0 0 0 0 0
       253       1 dm-1 1 1 1 1 1 1 1 1 1 1 1
      """;
  private final ScriptedCommandRunner host = ScriptedCommandRunner.answering(this::answer);

  private CommandResult answer(HostCommand command) {
    return command.program().equals("cat")
        ? ScriptedCommandRunner.success(statistics)
        : ScriptedCommandRunner.success(
            "253\t0\tLVM-%s%s\n253\t1\tLVM-%s%s-real\n253\t2\tCRYPT-x\n"
                .formatted(GROUP, VOLUME, GROUP, VOLUME));
  }

  @Test
  void countersBelongToVolumeNotUnderlyingDevices() throws StorageException {
    var read = disks.read(HostFixture.host("db1").setup(host, LvmHosts.DEVICES), NOW);
    assertThat(read)
        .containsOnlyKeys("uVnq3k-Ahf2-XdcM-0CZY-XiyQ-PbLn-hUNuWZ", "/dev/sda", "/dev/dm-1");
    assertThat(read.get("uVnq3k-Ahf2-XdcM-0CZY-XiyQ-PbLn-hUNuWZ").reads()).isEqualTo(10);
  }

  @Test
  void devicesAreRequeriedOnlyWhenTheyChange() throws StorageException {
    var setup = HostFixture.host("db1").setup(host, LvmHosts.DEVICES);
    disks.read(setup, NOW);
    assertThat(host.executed()).isEqualTo(disks.commands(setup, true));
    disks.read(setup, NOW);
    assertThat(host.executed())
        .extracting(HostCommand::program)
        .containsExactly("cat", "dmsetup", "cat");
    assertThat(host.executed()).endsWith(disks.commands(setup, false).getFirst());
    disks.read(setup, NOW.plusSeconds(60));
    assertThat(host.executed()).hasSize(5);
    statistics += " 253 2 dm-2 1 1 1 1 1 1 1 1 1 1 1\n";
    disks.read(setup, NOW.plusSeconds(60));
    assertThat(host.executed()).hasSize(7);
  }

  @Test
  void systemWithoutBlockDevicesIsNotQueried() throws StorageException {
    var images = HostFixture.host("images").setup(host, Optional.empty());
    assertThat(disks.commands(images, true)).isEmpty();
    assertThat(disks.read(images, NOW)).isEmpty();
    assertThat(host.executed()).isEmpty();
  }

  @Test
  void errorsAreReported() {
    assertFails(
        ScriptedCommandRunner.answering(any -> ScriptedCommandRunner.failure(1, "no")), "status 1");
    assertFails(
        ScriptedCommandRunner.answering(any -> ScriptedCommandRunner.success("8 0 sda 1 2\n")),
        "is not as expected");
    assertFails(
        ScriptedCommandRunner.answering(any -> {
          throw new HostCommandException.TimedOut("cat hangs");
        }),
        "cat hangs");
    assertFails(
        ScriptedCommandRunner.answering(any -> {
          throw new InterruptedException("stop");
        }),
        "was interrupted");
    assertThat(Thread.interrupted()).isTrue();
  }

  private void assertFails(ScriptedCommandRunner commands, String why) {
    assertThatThrownBy(
            () -> disks.read(HostFixture.host("db1").setup(commands, LvmHosts.DEVICES), NOW))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(why);
  }
}
