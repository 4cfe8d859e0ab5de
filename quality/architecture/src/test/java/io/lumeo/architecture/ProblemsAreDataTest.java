package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Verifies that only the CLI formats command lines and that no code matches on Lumeo's own
/// messages (decision 0025).
class ProblemsAreDataTest {
  private static final Pattern COMMENT_LINE = Pattern.compile("(?m)^\\s*//.*");

  /// An annotation's arguments, which may have two levels of parentheses and any text in strings.
  private static final Pattern ANNOTATION =
      Pattern.compile(
          "@(Command|Option|Parameters)\\((?:\"(?:[^\"\\\\]|\\\\.)*+\"|[^()\"]|\\([^()]*+\\))*+\\)");

  private static final String COMMAND_LINE =
      "(?<![\\w/=])lumeo [a-z\"%-]|'lumeo\"|add\\(\"lumeo\"\\)|of\\(\"lumeo\", \"[a-z]|of\\(List.of\\(\"lumeo\"|console\\.command\\(\\)";

  /// Help texts may show commands. Everything else suggests one as a `Remedy`, which gets the
  /// program's path, `sudo` and the options that it needs.
  @Test
  void onlyTheFormatterSpellsCommandLines() throws IOException {
    assertThat(sourcesMatching(COMMAND_LINE))
        .filteredOn(file -> !file.startsWith(ProductionCode.ROOT.resolve("quality").normalize()))
        .map(ProblemsAreDataTest::className)
        .containsExactlyInAnyOrder(
            // Help: they name commands in reply to a usage error.
            "CommandAliases",
            "ExitCode",
            "LumeoCommand",
            // They start the program.
            "NodeProcessSupervisor",
            "SystemServiceCommands",

            // Magic strings of file formats.
            "ChunkedBucketReader",
            "VolumeCatalog");
  }

  @Test
  void theConsoleGetsCommandLinesFromTheServer() throws IOException {
    var command = Pattern.compile("(?<![\\w/=.-])lumeo [a-z$-]");
    var found = new ArrayList<String>();
    try (var files = Files.walk(ProductionCode.ROOT.resolve("app/console/src/main/web"))) {
      for (var file : files.filter(it -> it.toString().matches(".*\\.tsx?")).toList()) {
        if (command.matcher(Files.readString(file).replaceAll("(?s)/\\*.*?\\*/", "")).find()) {
          found.add(file.getFileName().toString());
        }
      }
    }
    // The server does not tell an unauthenticated client its directory.
    assertThat(found).containsExactly("sign-in.tsx");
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
      var code = COMMENT_LINE.matcher(Files.readString(file)).replaceAll("");
      if (pattern.matcher(ANNOTATION.matcher(code).replaceAll("")).find()) {
        found.add(file);
      }
    }
    return found;
  }

  private static String className(Path file) {
    return file.getFileName().toString().replace(".java", "");
  }
}
