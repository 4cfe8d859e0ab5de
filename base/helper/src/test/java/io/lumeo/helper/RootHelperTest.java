package io.lumeo.helper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.filesystem.FileSystemFreeze;
import io.lumeo.filesystem.MountSandbox;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that the helper runs only allowlisted commands, and only for authorized users. The LVM
/// driver's tests check that the allowlist is complete.
class RootHelperTest {
  private static final String CONFIG =
      "log/prefix=\"\" log/command_names=0 global/suffix=0 global/units=\"b\""
          + " report/time_format=\"%s\" report/buffered=1";

  private static final Set<String> ME = Set.of(System.getProperty("user.name"));

  @TempDir Path directory;

  private static CommandRunner answering(CommandResult result) {
    return new CommandRunner() {
      @Override
      public String host() {
        return "played";
      }

      @Override
      public CommandResult run(HostCommand command) {
        return result;
      }
    };
  }

  @Test
  void runsAllowlistedCommands() throws Exception {
    var result = new CommandResult(5, "é\n", "  no\n", Duration.ofMillis(3), true);
    var socket = directory.resolve("socket");
    try (var _ = RootHelperServer.start(socket, answering(result), ME)) {
      var helper = new RootHelperClient(socket, LocalCommandRunner.direct());
      assertThat(helper.run(HostCommand.of("dmsetup", "status", "--noflush"))).isEqualTo(result);
      assertThat(helper.run(HostCommand.of("resize2fs", "/dev/vg/data"))).isEqualTo(result);
    }
    assertThatThrownBy(() ->
            new RootHelperClient(socket, LocalCommandRunner.direct())
                .run(HostCommand.of("lvm", "version")))
        .isInstanceOf(HostCommandException.NotStarted.class)
        .hasMessageContaining("start lumeo-helper");
  }

  @Test
  void otherCommandsBypassTheHelper() throws Exception {
    var socket = directory.resolve("socket");
    try (var _ = RootHelperServer.start(socket, LocalCommandRunner.direct(), ME)) {
      var commands =
          new RootHelperClient(
              socket, answering(new CommandResult(7, "", "", Duration.ZERO, false)));
      assertThat(commands.run(HostCommand.of("/usr/local/bin/quiesce", "hush")).exitCode())
          .isEqualTo(7);
      assertThat(commands.run(HostCommand.of("cat", "/proc/diskstats")).exitCode()).isZero();
    }
  }

  /// Reading a keyboard device would reveal root's password.
  @Test
  void onlyDisksAreRead() throws Exception {
    var socket = directory.resolve("socket");
    var result = new CommandResult(0, "", "", Duration.ZERO, false);
    try (var _ = RootHelperServer.start(socket, answering(result), ME)) {
      var helper = new RootHelperClient(socket, LocalCommandRunner.direct());
      var read = List.of("head", "-v", "-c", "2048", "--", "/dev/vg/none");
      assertThat(helper.run(HostCommand.of(read))).isEqualTo(result);
      var readMore = Stream.concat(read.stream(), Stream.of("/dev/zero")).toList();
      assertThatThrownBy(() -> helper.run(HostCommand.of(readMore)))
          .isInstanceOf(HostCommandException.NotStarted.class)
          .hasMessageContaining("is not allowed by the helper");
    }
  }

  @Test
  void fileSystemThatIsNotOnTheVolumeIsNotFrozen() throws Exception {
    var socket = directory.resolve("socket");
    var snapshot = List.of("lvm", "lvcreate", "--config", CONFIG, "-s", "-n", "s", "vg/data");
    var result = new CommandResult(0, "", "", Duration.ZERO, false);
    try (var _ = RootHelperServer.start(socket, answering(result), ME)) {
      var helper = new RootHelperClient(socket, answering(result));

      assertThat(helper.run(HostCommand.of(snapshot))).isEqualTo(result);
      assertThatThrownBy(() ->
              helper.run(HostCommand.of(FileSystemFreeze.wrapIfSupported(List.of("/"), snapshot))))
          .hasMessageContaining("is not allowed by the helper");
    }
  }

  @Test
  void rejectsUnauthorizedUsers() throws Exception {
    var socket = directory.resolve("socket");
    var result = new CommandResult(0, "", "", Duration.ZERO, false);
    try (var _ = RootHelperServer.start(socket, answering(result), Set.of("somebody-else"))) {
      assertThatThrownBy(() ->
              new RootHelperClient(socket, LocalCommandRunner.direct())
                  .run(HostCommand.of("lvm", "version")))
          .isInstanceOf(HostCommandException.class);
    }
  }

  @Test
  void disconnectTerminatesTheCommand() throws Exception {
    var begun = new CountDownLatch(1);
    var ended = new CountDownLatch(1);
    CommandRunner endless =
        new CommandRunner() {
          @Override
          public String host() {
            return "played";
          }

          @Override
          public CommandResult run(HostCommand command) throws InterruptedException {
            begun.countDown();
            try {
              new CountDownLatch(1).await();
              throw new AssertionError("nobody opens it");
            } finally {
              ended.countDown();
            }
          }
        };
    var socket = directory.resolve("socket");
    try (var _ = RootHelperServer.start(socket, endless, ME)) {
      var client =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  new RootHelperClient(socket, LocalCommandRunner.direct())
                      .run(HostCommand.of("lvm", "version"));
                } catch (HostCommandException | InterruptedException expected) {
                  Thread.currentThread().interrupt();
                }
              });
      begun.await();
      client.interrupt();
      client.join();
      ended.await();
    }
  }

  /// Arguments are separated by `|`.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "sh|-c|id",
        "lvm|lvremove|-y|vg/data",
        "lvm|lvremove|--config|global/thin_check_executable=\"/tmp/evil\"|-y|vg/data",
        "lvm|lvremove|CONFIG|-y|--config|x=1|vg/data",
        "lvm|vgcfgbackup|CONFIG|-f|/etc/passwd|vg",
        "lvm|vgcfgbackup|CONFIG|-f|/var/lib/lumeo-helper/vgcfg/../x|vg",
        "lvm|vgcfgrestore|CONFIG|-f|/tmp/mine|vg",
        "resize2fs|/dev/../etc/shadow",
        "resize2fs|-f|/dev/vg/data",
        "e2fsck|-fn|/dev/shm/image",
        "lvm|vgcfgbackup|CONFIG|-f|/var/lib/lumeo-helper/vgcfg/%s%n|vg",
        "mkdir|-p|-m|777|/var/lib/lumeo-helper/vgcfg",
        "find|/|-exec|rm|{}|;",
        "find|/|-maxdepth|0|-print|-exec|sh|-c|info|{}|;",
        "mount|--bind|/etc|/etc",
        "nsenter|--mount=/run/lumeo-helper/inspect/01KJMMANG0HHNSNJRJNVNBSND1/namespace|--|sh",
        "tee|/etc/lvm/profile/../lvm.conf",
        "cat|/etc/shadow",
        "rm|-f|--|/var/lib/lumeo-helper/vgcfg/a|/etc/passwd",
        "test|-s|/etc/shadow",
        "cryptsetup|open|--type|luks|--key-file|/etc/shadow|/dev/vg/a|vg-a-crypt",
        "cryptsetup|open|--type|luks|--key-file|/etc/cryptsetup-keys.d/../shadow|/dev/vg/a|vg-a-crypt",
        "cryptsetup|open|--type|luks|--key-file|/etc/cryptsetup-keys.d/a|/dev/vg/a|vg-home",
        "cryptsetup|open|--type|luks|--key-file|/etc/cryptsetup-keys.d/a|--keyfile-size|1|/dev/vg/a|vg-a-crypt",
        "cryptsetup|luksFormat|--type|luks2|--batch-mode|--key-file|/etc/cryptsetup-keys.d/a|/dev/sda",
        "cryptsetup|luksHeaderBackup|/dev/vg/a|--header-backup-file|/tmp/header",
        "dmsetup|table|--showkeys|--target|crypt"
      })
  void rejectsPrivilegeEscalation(String line) {
    var arguments = line.replace("CONFIG", CONFIG).split("\\|", -1);
    assertThat(CommandAllowlist.allows(HostCommand.of(List.of(arguments)))).isFalse();
  }

  @Test
  void inAnImageNoLinkIsFollowedAndNoOtherProgramIsRun() {
    var safe = "nosuid,nodev,noexec,nosymfollow,ro";
    assertThat(allowedInImage(safe, "sha256sum", "--", "./etc/shadow")).containsOnly(true);
    assertThat(
            List.of(
                allowedInImage("nosuid,nodev,noexec,ro", "sha256sum", "--", "./link"),
                allowedInImage(safe + ",symfollow", "sha256sum", "--", "./link"),
                allowedInImage(safe, "sha256sum", "--", "/etc/shadow"),
                allowedInImage(safe, "sha256sum", "--", "./a", "./../../etc/shadow"),
                allowedInImage(safe, "realpath", "-e", "-z", "--", "./link"),
                allowedInImage(safe, "cp", "-a", "--", "./passwd", "/etc"),
                allowedInImage(safe, "sh")))
        .containsOnly(List.of(false, false));
    assertThat(
            CommandAllowlist.allows(
                HostCommand.of(MountSandbox.onRange("/dev/vg/a", 0, 512, true, List.of("sh")))))
        .isFalse();
  }

  /// On a whole device, and in a partition.
  private static List<Boolean> allowedInImage(String options, String... program) {
    var place = Path.of(CommandAllowlist.INSPECTION_DIRECTORY, "01KJMMANG0HHNSNJRJNVNBSND1");
    var inRange =
        MountSandbox.inMount("ext4", options, MountSandbox.RANGE, place, List.of(program));
    return Stream.of(
            MountSandbox.inMount("ext4", options, "/dev/vg/a", place, List.of(program)),
            MountSandbox.onRange("/dev/vg/a", 512, 4096, false, inRange))
        .map(arguments -> CommandAllowlist.allows(HostCommand.of(arguments)))
        .toList();
  }

  @Test
  void readsTheTimesOnlyOfAThinDevice() {
    assertThat(CommandAllowlist.allows(ThinDeviceTimes.command(7, "/dev/mapper/vg-pool_tmeta")))
        .isTrue();
    assertThat(CommandAllowlist.allows(ThinDeviceTimes.command(7, "/tmp/metadata"))).isFalse();
  }

  @Test
  void allowsOnlyMetadataSnapshotMessagesToPools() {
    var freezing =
        List.of("dmsetup", "message", "vg0-my--pool-tpool", "0", "reserve_metadata_snap");
    assertThat(CommandAllowlist.allows(HostCommand.of(freezing))).isTrue();
    assertThat(
            CommandAllowlist.allows(
                HostCommand.of("dmsetup", "message", "vg0-home", "0", "reserve_metadata_snap")))
        .isFalse();
  }

  @Test
  void onlyAVolumeOfLvmIsUnlockedAndOnlyABlankOneEncrypted() throws Exception {
    var key = "/etc/cryptsetup-keys.d/a.key";
    // This device exists on every machine.
    var encrypt =
        HostCommand.of(
            List.of("cryptsetup", "luksFormat", "--type", "luks2", "--key-file", key, "/dev/null"));
    var unlock =
        HostCommand.of("cryptsetup", "open", "--type", "luks", "--key-file", key, "/dev/null", "a");
    var blank =
        new CryptsetupValidator(
            answering(new CommandResult(2, "", "", Duration.ZERO, false)), directory);
    assertThat(blank.allows(unlock)).as("no device mapper has made it").isFalse();
    var uuid = Files.createDirectories(directory.resolve("1:3/dm")).resolve("uuid");
    Files.writeString(uuid, "CRYPT-LUKS2-0-swap\n");
    assertThat(blank.allows(encrypt)).isFalse();
    Files.writeString(uuid, "LVM-0123\n");
    assertThat(blank.allows(encrypt)).isTrue();
    assertThat(blank.allows(unlock)).isTrue();
    var used =
        new CryptsetupValidator(
            answering(new CommandResult(0, "TYPE=ext4\n", "", Duration.ZERO, false)), directory);
    assertThat(used.allows(encrypt)).isFalse();
    assertThat(used.allows(unlock)).isTrue();
  }

  @Test
  void aProfileMayContainOnlyAutoExtendSettings() throws IOException {
    var write = HostCommand.of("tee", "/etc/lvm/profile/lumeo-70-20.profile");
    var text =
        """
        # Written by Lumeo; the name says what is in it.
        activation {
        \tthin_pool_autoextend_threshold=70
        \tthin_pool_autoextend_percent=20
        }
        """;
    assertThat(CommandAllowlist.allows(write.withInput(text))).isTrue();
    assertThat(
            CommandAllowlist.allows(
                write.withInput(text + "global { thin_check_executable=\"/x\" }\n")))
        .isFalse();
    assertThat(
            CommandAllowlist.allows(
                HostCommand.of("lvm", "version").with("LVM_SYSTEM_DIR", "/tmp")))
        .isFalse();
  }
}
