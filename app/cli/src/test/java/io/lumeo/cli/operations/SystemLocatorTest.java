package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.StorageSystemOptions;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.service.local.ResolvedStorageSystem;
import io.lumeo.service.local.StorageSystemLocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class SystemLocatorTest {
  @TempDir Path directory;

  private HostFixture lumeo;
  private Path pool;

  @BeforeEach
  void make() {
    lumeo = new HostFixture(directory, HostFixture.example());
    pool = directory.resolve("lumeo-data");
    lumeo.ok("pool create --data-size 32M --dir " + pool);
    lumeo.ok("volume create photos 8M --dir " + pool);
  }

  private StorageSystemLocator locator(String... words) {
    return new StorageSystemLocator(
        lumeo.processEnvironment(),
        CommandLine.populateCommand(new StorageSystemOptions(), words).selector());
  }

  private String nameOf(String system, String... words) throws IOException {
    return locator(words).locate(system).configured().setup().name();
  }

  private void configure() throws IOException {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %s/state
        hosts:
          - {name: here, kind: lvm}
          - {name: database, kind: lvm, ssh: db1}
          - {name: images, kind: pool, directory: %s}
        """
            .formatted(directory, pool));
  }

  @Test
  void aSystemIsANameAnSshHostLocalOrADirectory() throws IOException {
    configure();
    assertThat(nameOf("")).isEqualTo(nameOf("local")).isEqualTo("here");
    assertThat(nameOf("db1")).isEqualTo(nameOf("", "--system", "database")).isEqualTo("database");
    assertThat(nameOf("web9")).isEqualTo("ssh-web9");
    assertThat(nameOf(pool.toString())).isEqualTo("images");
    lumeo.environment.put("PWD", directory.toString());
    assertThat(nameOf("")).isEqualTo("images");
  }

  @Test
  void theVerbsOfAPoolSeeTheSameVariablesAsTheOthers() {
    lumeo.environment.put("LUMEO_DIR", pool.toString());
    lumeo.ok("volume show photos");
    lumeo.ok("pool check");
    lumeo.ok("pool status");
  }

  @Test
  void allSystemsAreListedOnceWithResolvablePrefixes() throws IOException {
    lumeo.environment.put("LUMEO_DIR", pool.toString());
    var warnings = new ArrayList<String>();
    assertThat(locator().all(warnings::add))
        .map(ResolvedStorageSystem::prefix)
        .containsExactly("", "local");
    configure();
    assertThat(locator().all(warnings::add))
        .map(ResolvedStorageSystem::prefix)
        .containsExactly("", "here", "database");
    assertThat(locator("--system", "db1").all(warnings::add)).hasSize(1);
    assertThat(warnings).isEmpty();

    Files.writeString(directory.resolve("lumeo.yaml"), "hots: []\n");
    assertThat(locator().all(warnings::add)).hasSize(2);
    assertThat(warnings).singleElement().asString().contains("lumeo.yaml:1:1");
  }

  @Test
  void aPoolWithoutAConfigurationKeepsItsPlansInItsDirectory() throws IOException {
    Files.delete(pool.resolve("state")); // left empty by the command that created the volume
    var located = locator().locate(pool.toString());
    var names = located.names(located.reader().inventory());
    assertThat(names.address(names.volume("photos"))).hasToString(pool + ":photos");
    assertThat(pool.resolve("state")).doesNotExist();

    assertThat(located.configured().configuration()).isEmpty();
    assertThat(pool.resolve("state")).isDirectory();
    var files = locator("--meta", pool + "/pool.meta", "--data", pool + "/pool.data").locate("");
    assertThat(files.configured().setup().system().inventory().volumes()).hasSize(1);
  }

  @Test
  void theDirectoryIsEnoughAndACopyNeverReachesTheOriginal() throws IOException {
    lumeo.environment.put("PWD", pool.toString());
    lumeo.ok("policy list");
    assertThat(pool.resolve("lumeo.yaml")).doesNotExist();
    assertThat(lumeo.ok("doctor --output json")).contains("\"pool");
    lumeo.ok("config apply");
    lumeo.ok("snapshot create photos monday --dir " + pool);

    var copy = directory.resolve("copy");
    try (var files = Files.walk(pool)) {
      for (var file : files.toList()) {
        Files.copy(file, copy.resolve(pool.relativize(file)));
      }
    }
    lumeo.ok("snapshot hold photos@monday --by anna");

    assertThat(lumeo.ok("audit list")).contains("anna");
    assertThat(lumeo.ok("audit list --config " + copy.resolve("lumeo.yaml")))
        .contains("snapshot.create")
        .doesNotContain("anna");
    lumeo.ok("snapshot hold " + copy + ":photos@monday --by bert");
    assertThat(lumeo.ok("audit list")).doesNotContain("bert");
  }
}
