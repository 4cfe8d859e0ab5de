package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.HostSettings.LumeoPool;
import io.lumeo.service.environment.LocalUser;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PoolDirectoryConfigTest {
  @Test
  void itFollowsItsDirectoryWithAllThatItsOwnerWrote(@TempDir Path parent) throws Exception {
    var before = Files.createDirectory(parent.resolve("it's here"));
    var file = new PoolDirectoryConfig(before).file();
    new PoolDirectoryConfig(before).read();
    var neighbor = "# as %1$s/it''s here-too and /backup%1$s/it''s here".formatted(parent);
    Files.writeString(file, Files.readString(file) + neighbor);
    var ownerOnly = PosixFilePermissions.fromString("rw-------");
    Files.setPosixFilePermissions(file, ownerOnly);

    var after = Files.move(before, parent.resolve("$1 there"));

    var configuration = new PoolDirectoryConfig(after).read();
    assertThat(configuration.hosts().getFirst().location()).isEqualTo(new LumeoPool(after));
    assertThat(Files.readString(after.resolve(PoolDirectoryConfig.NAME)))
        .contains("state: '" + after.resolve("state") + "'")
        .endsWith(neighbor);
    assertThat(Files.getPosixFilePermissions(after.resolve(PoolDirectoryConfig.NAME)))
        .isEqualTo(ownerOnly);
    assertThat(Files.getPosixFilePermissions(after.resolve("state")))
        .as("where whoever can open a file could lock it")
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void configurationOfAnOlderPoolIsHiddenFromOtherUsers(@TempDir Path pool) throws Exception {
    var config = new PoolDirectoryConfig(pool);
    config.read();
    var included = Files.createDirectories(pool.resolve("conf.d"));
    Files.setPosixFilePermissions(included, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.setPosixFilePermissions(config.file(), PosixFilePermissions.fromString("rw-r--r--"));

    config.read();

    assertThat(Files.getPosixFilePermissions(config.file()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(Files.getPosixFilePermissions(included))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void commandsAreRecordedInTheirPoolWhereverItIsAndHoweverItIsNamed(@TempDir Path parent)
      throws Exception {
    var first = parent.resolve("first");
    lumeo("pool create --dir DIR/first --data-size 8M --meta-size 1M", parent);
    new PoolDirectoryConfig(first).read();
    lumeo("volume create a 1M --dir DIR/first", parent);
    Files.writeString(parent.resolve("dump.xml"), lumeo("pool dump --dir DIR/first", parent));
    var original = Files.readString(first.resolve("state/audit.jsonl"));
    var copy = copy(first, parent.resolve("copy"));
    Files.createSymbolicLink(parent.resolve("link"), parent);

    lumeo("pool restore DIR/dump.xml --yes --dir DIR/copy", parent);
    lumeo("volume create b 1M --dir DIR/link/copy", parent);
    lumeo("volume create c 1M --meta DIR/copy/pool.meta --data DIR/copy/pool.data", parent);
    lumeo("pool check --clear-needs-check DIR/copy/pool.meta", parent);

    assertThat(lumeo("audit list --config DIR/copy/lumeo.yaml", parent))
        .containsSubsequence(
            " pool.check",
            "create volume 'c'",
            "create volume 'b'",
            " pool.restore",
            "create volume 'a'");
    assertThat(copy.resolve(PoolDirectoryConfig.NAME)).content().doesNotContain("link/copy");
    assertThat(first.resolve("state/audit.jsonl")).hasContent(original);
  }

  @Test
  void aCommandOnAServedPoolIsRecordedOnceWithItsVerbAndReason(@TempDir Path pool)
      throws Exception {
    try (var _ = new ServerFixture(pool)) {
      lumeo("snapshot create vol0 monday --dir DIR", pool);
      lumeo("snapshot hold vol0@monday --by anna --dir DIR", pool);
      lumeo("policy run nightly --dir DIR", pool);
    }

    var record = Files.readAllLines(pool.resolve("state/audit.jsonl"));
    assertThat(record)
        .filteredOn(line -> line.contains("\"snapshot.hold\""))
        .singleElement()
        .asString()
        .contains("\"actor\":\"%s\"".formatted(LocalUser.current().actor()), "monday by anna");
    assertThat(record).noneMatch(line -> line.contains("\"snapshot.tag\""));
    assertThat(record)
        .filteredOn(line -> line.contains("\"snapshot.create\""))
        .hasSize(2)
        .last()
        .asString()
        .contains("on behalf of policy:nightly");
  }

  @Test
  void aCopyDoesNotShareTheAnchorOfItsOriginal(@TempDir Path parent) throws Exception {
    var first = Files.createDirectory(parent.resolve("first"));
    var own = new PoolDirectoryConfig(first);
    own.read();
    var anchored = "audit:\n  anchor: " + parent.resolve("anchor");
    Files.writeString(own.file(), Files.readString(own.file()).replace("audit:", anchored));

    assertThatThrownBy(new PoolDirectoryConfig(copy(first, parent.resolve("copy")))::read)
        .hasMessageContaining("would share its state, audit log or audit anchor");
    assertThat(new PoolDirectoryConfig(Files.move(first, parent.resolve("moved"))).read().state())
        .isEqualTo(parent.resolve("moved/state"));
  }

  @Test
  void aCopyWhoseStateIsElsewhereIsNotChangedUnrecorded(@TempDir Path parent) throws Exception {
    var first = parent.resolve("first");
    lumeo("pool create --dir DIR/first --data-size 8M --meta-size 1M", parent);
    var own = new PoolDirectoryConfig(first);
    own.read();
    var elsewhere = Files.createDirectory(parent.resolve("state"));
    var text = Files.readString(own.file());
    Files.writeString(own.file(), text.replace(first + "/state", elsewhere.toString()));
    copy(first, parent.resolve("copy"));

    var outcome = LumeoInProcess.run("volume create a 1M --dir DIR/copy", parent);

    assertThat(outcome.exitCode()).isNotZero();
    assertThat(outcome.output()).contains("does not list its own directory");
    assertThat(lumeo("volume list --output json --dir DIR/copy", parent)).doesNotContain("\"a\"");
  }

  private static Path copy(Path from, Path to) throws Exception {
    assertThat(new ProcessBuilder("cp", "-a", from.toString(), to.toString()).start().waitFor())
        .isZero();
    return to;
  }

  private static String lumeo(String command, Path directory) {
    var outcome = LumeoInProcess.run(command, directory);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    return outcome.output();
  }

  @Test
  void oneOfSeveralPoolsIsNotGuessed(@TempDir Path directory) throws Exception {
    var own = new PoolDirectoryConfig(directory);
    var text =
        """
        state: %s/state
        hosts:
          - {name: a, kind: pool, directory: /srv/a}
          - {name: b, kind: pool, directory: /srv/b}
        """
            .formatted(directory);
    Files.writeString(own.file(), text);

    assertThatThrownBy(own::read)
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining("does not list this directory");
    assertThat(own.file()).hasContent(text);
  }
}
