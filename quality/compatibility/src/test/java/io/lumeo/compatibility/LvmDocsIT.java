package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.FileDevice;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.UserModeLinuxGuest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the commands of the manual's pages about hosts, in order, on a real LVM: those of `lumeo`
/// manage the guest, all others are run in it. A page's `yaml` is the configuration.
@Tag("cli")
@Tag("service")
@Nightly
class LvmDocsIT {
  private static final Path MANUAL =
      Path.of(System.getProperty("lumeo.root"), "docs", "how-to").toAbsolutePath();

  private static final long MIB = 1 << 20;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"lvm.md", "agent.md"})
  void documentedExamplesWork(String page) throws IOException {
    var document = ExecutableDocPage.read(MANUAL.resolve(page));
    assertThat(document.steps()).hasSizeGreaterThan(8);
    writeConfiguration(Files.readString(document.file()));
    try (var rig = UserModeLinuxGuest.boot(List.of(disk("sdb", 1500), disk("sdc", 200)))) {
      var host = new HostShell(rig, directory);
      for (var step : document.steps()) {
        if (step.commands().contains("auto-extend=at:")) {
          rig.enableDmeventd(); // doing this earlier would only slow down each command
        }
        if (step.commands().contains("--encrypt")) {
          rig.loadEncryption();
        }
        var output = host.run(step.commands(), page + ":" + step.line());
        assertThat(step.prints(output))
            .as(
                "%s:%d prints%n%s%nand not%n%s",
                page, step.line(), output, String.join("\n", step.expected()))
            .isTrue();
      }
    }
  }

  private void writeConfiguration(String page) throws IOException {
    var begin = page.indexOf("```yaml\n");
    if (begin >= 0) {
      var text = page.substring(begin + 8, page.indexOf("```", begin + 8));
      Files.writeString(
          directory.resolve("lumeo.yaml"),
          text.replace("/var/lib/lumeo", directory.resolve("state").toString())
              .replace("/var/log/lumeo", directory.resolve("log").toString()));
    }
  }

  private Path disk(String name, long mib) throws IOException {
    var file = directory.resolve(name);
    FileDevice.create(file, mib * MIB).close();
    return file;
  }
}
