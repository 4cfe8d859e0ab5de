package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.testing.ScriptedCommandRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Uses the addresses of a pool's REST API in commands, on a host that also has LVM.
class AddressArgumentsTest {
  @TempDir Path directory;

  @Test
  void poolAndLvmAreBothLocal() {
    var host = new SimulatedHost();
    host.thick("photos", 50);
    var lumeo = besidePool(host);

    assertThat(lumeo.ok("volume show local:pool/photos")).contains("4 MiB");
    assertThat(lumeo.ok("volume show local:photos"))
        .isEqualTo(lumeo.ok("volume show local:vg/photos"));
    lumeo.ok("volume create local:pool/new 4M");
    lumeo.ok("snapshot create local:pool/new monday");
    lumeo.ok("pool set local:pool low-water=8M");
    assertThat(lumeo.ok("snapshot show new@monday")).contains("monday");
    lumeo.ok("volume delete local:pool/photos local:pool/new --yes");
    lumeo.fails(3, "photos", "volume show photos");
    lumeo.ok("volume show local:vg/photos");
    lumeo.fails(3, "pool", "lvm pool repair local:pool");
  }

  @Test
  void optionSelectsThePoolEvenAfterTheAddress() {
    var lumeo = besidePool(HostFixture.example());
    var other = " --dir " + directory.resolve("other");
    lumeo.ok("pool create --data-size 64M" + other);
    lumeo.ok("volume create photos 12M" + other);

    assertThat(lumeo.ok("volume show local:pool/photos" + other)).contains("12 MiB");
  }

  @Test
  void thinPoolOfTheSameNameKeepsItsVolumes() {
    var lumeo = besidePool(HostFixture.example());

    assertThat(lumeo.ok("volume show local:pool/photos")).contains("4 MiB");
    assertThat(lumeo.run("volume", "show", "local:pool/home").out()).contains("vg/home");
    lumeo.ok("volume create home 4M");
    lumeo.fails(ExitCode.REFUSED.code(), "is ambiguous", "volume delete local:pool/home --yes");
    lumeo.fails(ExitCode.REFUSED.code(), "is ambiguous", "pool set local:pool low-water=8M");
    lumeo.ok("volume show home");
    assertThat(lumeo.run("volume", "show", "pool/home", "--system", "local").out())
        .contains("vg/home");
  }

  @Test
  void volumeOfAMissingGroupIsNotLookedForInThePool() {
    var lumeo = besidePool(answering(""));

    lumeo.fails(3, "photos", "volume delete local:photos --yes");

    assertThat(lumeo.ok("volume show local:pool/photos")).contains("4 MiB");
  }

  @Test
  void userWhoCannotReadLvmMustNameThePool() {
    var lumeo = besidePool(answering("WARNING: Running as a non-root user."));

    assertThat(lumeo.ok("volume show local:pool/photos")).contains("4 MiB");
    lumeo.fails(ExitCode.DENIED.code(), "--sudo", "volume delete local:photos --yes");
    lumeo.fails(ExitCode.REFUSED.code(), "may be in LVM", "volume delete local:pool/photos --yes");
    lumeo.ok("volume show photos");
  }

  private static CommandRunner answering(String stderr) {
    return ScriptedCommandRunner.answering(
        _ -> new CommandResult(0, "{\"report\": []}", stderr, Duration.ZERO, false));
  }

  private HostFixture besidePool(CommandRunner host) {
    var lumeo = new HostFixture(directory, host);
    lumeo.now = Instant.now(); // snapshot timestamps come from the system clock
    lumeo.environment.put("PWD", directory.toString());
    lumeo.ok("pool create --data-size 64M --dir " + directory.resolve("lumeo-data"));
    lumeo.ok("volume create photos 4M");
    return lumeo;
  }
}
