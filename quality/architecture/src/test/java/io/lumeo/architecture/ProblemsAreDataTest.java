package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Verifies that only the CLI formats command lines and that no code matches on Lumeo's own
/// messages (decision 0025).
class ProblemsAreDataTest {
  private static final Pattern COMMENT_LINE = Pattern.compile("(?m)^\\s*//.*");

  @Test
  void onlyTheCliSpellsCommandLines() throws IOException {
    assertThat(sourcesMatching("(?<![\\w/=])lumeo [a-z\"-]|add\\(\"lumeo\"\\)"))
        .filteredOn(file ->
            Stream.of("app/cli", "app/server", "quality")
                .noneMatch(
                    module -> file.startsWith(ProductionCode.ROOT.resolve(module).normalize())))
        .map(ProblemsAreDataTest::className)
        .isNotEmpty()
        .isSubsetOf(
            // Magic strings of file formats.
            "VolumeCatalog");
  }

  @Test
  void noCodeBranchesOnTheTextOfAMessage() throws IOException {
    var text = "(getMessage|\\.message|\\.title)\\(\\)";
    var test = "(contains|startsWith|endsWith|matches|indexOf|split|toLowerCase)\\(";

    assertThat(sourcesMatching(text + "\\)?\\s*\\." + test + "|matcher\\([^;]{0,40}" + text))
        .map(ProblemsAreDataTest::className)
        .isNotEmpty()
        .isSubsetOf(
            // The JDK reports some errors, such as ENOSPC, only as text.
            "ConnectFailureCause",
            "SmallTmpfs",
            "ExitCode",
            "DiskFullChangeRejector",
            "DirectoryObjectStore",
            "NodeSupervisor",
            // So do RocksDB and dd.
            "RocksDbStore",
            "DeviceChecksumReader",
            // The message of an outbox entry is an ID.
            "AlertEngine");
  }

  private static List<Path> sourcesMatching(String regex) throws IOException {
    var pattern = Pattern.compile(regex);
    var found = new ArrayList<Path>();
    for (var file : ProductionCode.sourceFiles()) {
      if (pattern.matcher(COMMENT_LINE.matcher(Files.readString(file)).replaceAll("")).find()) {
        found.add(file);
      }
    }
    return found;
  }

  private static String className(Path file) {
    return file.getFileName().toString().replace(".java", "");
  }
}
