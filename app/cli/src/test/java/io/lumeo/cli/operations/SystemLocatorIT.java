package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

/// Locating another user's pool. Needs root.
class SystemLocatorIT {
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

  @Test
  void anotherUsersPoolIsUsedOnlyIfItIsNamed() throws IOException {
    lumeo.environment.put("PWD", directory.toString());
    Files.setAttribute(pool, "unix:uid", 4711);

    assertThatThrownBy(() -> locator().locate(""))
        .hasMessageContaining("must be selected explicitly");
    var warnings = new ArrayList<String>();
    assertThat(locator().all(warnings::add))
        .map(ResolvedStorageSystem::prefix)
        .containsExactly("local");
    assertThat(warnings).hasSize(1);
    assertThat(nameOf("web9")).isEqualTo("ssh-web9");
    assertThat(nameOf("", "--dir", pool.toString())).startsWith("pool-");
    lumeo.environment.put("SUDO_UID", "4711");
    assertThat(nameOf("")).startsWith("pool-");
  }
}
