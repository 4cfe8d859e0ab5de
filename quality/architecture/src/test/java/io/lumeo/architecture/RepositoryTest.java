package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.MalformedInputException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that apply to every file of the repository.
class RepositoryTest {
  /// Matches a package registry URL. Registries are configured per machine, not in the project.
  /// Only the host of Maven's XML schemas is allowed.
  private static final Pattern REGISTRY =
      Pattern.compile(
          "https?://(?!maven\\.apache\\.org/(POM|SETTINGS|xsd)/)"
              + "((deb|ftp|repo1?|registry|maven|mvn|nexus|artifact\\w*|snapshots?|security|mirror)\\d*"
              + "\\.)+\\w");

  /// A path that exists on its author's machine only.
  private static final Pattern MACHINE_PATH =
      Pattern.compile("(?<![\\w.$}/-])/(home|root|Users|work|workspace)/\\w");

  private static final Pattern UNFINISHED =
      Pattern.compile("\\b(TO" + "DO|FIX" + "ME|X" + "XX)\\b");

  private static final Pattern TEST_NAME = Pattern.compile("`([A-Z]\\w+(?:Test|IT))`");

  private static final Pattern PRODUCTION = Pattern.compile("/src/main/java/.*\\.java$");

  private static final Pattern NULL_MARKED =
      Pattern.compile("(?m)^@NullMarked\\s+(?:@.*\\s+)*(?:(?:open )?module|package) ");

  private static final Pattern STRING = Pattern.compile("\"(?:[^\"\\\\\\n]|\\\\.)*+\"");

  /// A program that changes volumes or file systems, with its first argument.
  private static final Pattern RAW_COMMAND =
      Pattern.compile(
          "\\b(?:(?:lv|vg|pv)(?:create|extend|resize|reduce|remove|rename|change|convert|ck|move|import|cfgrestore)|resize2fs|xfs_growfs) (?:-ay --config|[-%/][-\\w$]*)");

  private static final Pattern LINK = Pattern.compile("\\]\\(([^)#\\s]+)(#[^)\\s]*)?\\)");

  @Test
  void noFileNamesAPackageRegistry() throws IOException {
    assertThat(linesMatching(REGISTRY)).isEmpty();
  }

  @Test
  void noFileHoldsAPathOfOneMachine() throws IOException {
    assertThat(linesMatching(MACHINE_PATH)).isEmpty();
  }

  /// Raw LVM commands bypass validation, so a message may quote one only if Lumeo has no
  /// equivalent.
  @Test
  void messagesQuoteOnlyTheCommandsThatLumeoLacks() throws IOException {
    var quoted = new TreeSet<String>();
    for (var file : files()) {
      var name = ProductionCode.ROOT.relativize(file).toString();
      if (PRODUCTION.matcher(name).find() && !name.startsWith("quality/")) {
        var joined = text(file).replaceAll("(?m)^\\s*//.*", "").replaceAll("\"\\s*\\+ \"", "");
        STRING
            .matcher(joined)
            .results()
            .flatMap(string -> RAW_COMMAND.matcher(string.group()).results())
            .forEach(command -> quoted.add(file.getFileName() + ": " + command.group()));
      }
    }
    assertThat(quoted)
        .containsExactlyInAnyOrder(
            "SnapshotCopyPlanner.java: lvchange --zero",
            "LvmHealthEvaluator.java: lvchange --refresh", // for RAID
            "LvmHealthEvaluator.java: lvchange --syncaction",
            "LvmHealthEvaluator.java: lvchange -ay --config",
            "LvmHealthEvaluator.java: lvconvert --repair", // for RAID
            "LvmHealthEvaluator.java: vgimport %s",
            "LvmChangeValidator.java: lvchange --alloc",
            "LvmChangeValidator.java: lvconvert --uncache",
            "LvmChangeValidator.java: vgcfgrestore --list",
            "LvmChangeValidator.java: vgchange -p",
            "LvmChangeValidator.java: vgrename %s",
            "LvmPlanner.java: lvreduce --resizefs", // Lumeo does not shrink LVM volumes
            "ThinPoolPlanner.java: lvconvert --repair"); // without a spare
  }

  /// A timeout only ends a hang: a short one fails on a busy machine.
  @Test
  void noTestShortensItsTimeout() throws IOException {
    assertThat(linesMatching(Pattern.compile("@[\\w.]*Timeout\\((?!.*DAYS)"))).isEmpty();
  }

  @Test
  void nothingIsLeftUnfinished() throws IOException {
    assertThat(linesMatching(UNFINISHED)).isEmpty();
  }

  @Test
  void everyLinkInTheDocumentsLeadsSomewhere() throws IOException {
    var broken = new ArrayList<String>();
    for (var file : files()) {
      if (file.toString().endsWith(".md")) {
        broken.addAll(brokenLinks(file));
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void everyTestNamedInTheDocumentsExists() throws IOException {
    var tests = new TreeSet<String>();
    for (var file : files()) {
      tests.add(file.getFileName().toString().replace(".java", ""));
    }
    for (var file : files()) {
      if (file.toString().endsWith(".md")) {
        var names = TEST_NAME.matcher(text(file));
        while (names.find()) {
          assertThat(tests).as("tests, named in " + file).contains(names.group(1));
        }
      }
    }
  }

  @Test
  void everyModuleWithProductionCodeHasUnitTests() throws Exception {
    assertThat(modulesWith(Pattern.compile("/src/test/java/.*Test\\.java$")))
        .isNotEmpty()
        .containsAll(modulesWith(PRODUCTION));
  }

  private static List<String> modulesWith(Pattern source) throws IOException {
    return files().stream()
        .map(file -> ProductionCode.ROOT.relativize(file).toString())
        .filter(source.asPredicate())
        .map(name -> source.matcher(name).replaceFirst(""))
        .distinct()
        .toList();
  }

  @Test
  void everyScriptCanBeRun() throws IOException {
    assertThat(files())
        .filteredOn(file -> text(file).startsWith("#!"))
        .allMatch(Files::isExecutable);
  }

  /// NullAway checks only marked code.
  @Test
  void everyClassOfEveryModuleIsNullMarked() throws IOException {
    var production =
        files().stream().filter(file -> PRODUCTION.matcher(file.toString()).find()).toList();
    assertThat(production).hasSizeGreaterThan(100);
    assertThat(production).allMatch(RepositoryTest::isNullMarked);
  }

  /// Checks the module, or the package if there is no module.
  private static boolean isNullMarked(Path source) {
    for (var directory = source.getParent(); ; directory = directory.getParent()) {
      var marks = directory.endsWith("java") ? "module-info.java" : "package-info.java";
      var file = directory.resolve(marks);
      if (Files.exists(file) && NULL_MARKED.matcher(text(file)).find()) {
        return true;
      }
      if (directory.endsWith("java")) {
        return false;
      }
    }
  }

  /// `-Drewrite=true` must not change a released format. Raise the protocol's minor version
  /// instead.
  @ParameterizedTest
  @CsvSource({
    "log-1.1.txt, c20738eeb621f048505457e70462f8766fc92d61c185cdef9ea2c1a9e060ac22",
    "log-1.2.txt, f719bc882002852b8e32766f2e270b0b4a36e603c564a30fec95406927a8f708",
    "log-1.3.txt, d24fdc3a117d585afe24f206c407c152464fee3b2fb83bf52cb9f67cafd754a4",
    "wire-1.4.txt, 81b79040e04cf9f64418dbbaad3ff67199b554724d7b581fc48c4ba8aeaf13e3",
    "log-1.4.txt, 0203f2bfff2110c5ccc57808a65eeadac11329936807d236c3ce7bc97334b6a4"
  })
  void releasedProtocolRecordingsAreUnchanged(String name, String sha256) throws IOException {
    var recording = files().stream().filter(file -> file.endsWith(name)).findFirst().orElseThrow();
    assertThat(recording).hasDigest("SHA-256", sha256);
  }

  @Test
  void everyDecisionIsNumberedAndDated() throws IOException {
    var directory = ProductionCode.ROOT.resolve("docs/decisions");
    var decisions = files().stream().filter(file -> file.startsWith(directory)).toList();
    assertThat(decisions).isNotEmpty();
    for (var decision : decisions) {
      if (decision.endsWith("README.md")) {
        continue;
      }
      assertThat(decision.getFileName().toString()).matches("\\d{4}-[a-z0-9-]+\\.md");
      assertThat(text(decision)).containsPattern("(?m)^\\d{4}-\\d{2}-\\d{2}");
    }
  }

  private static List<String> brokenLinks(Path file) throws IOException {
    var broken = new ArrayList<String>();
    var links = LINK.matcher(text(file));
    while (links.find()) {
      var target = links.group(1);
      if (!target.contains("://") && !Files.exists(file.resolveSibling(target))) {
        broken.add(ProductionCode.ROOT.relativize(file) + " → " + target);
      }
    }
    return broken;
  }

  private static List<String> linesMatching(Pattern pattern) throws IOException {
    var found = new ArrayList<String>();
    for (var file : files()) {
      var number = 0;
      for (var line : text(file).lines().toList()) {
        number++;
        if (pattern.matcher(line).find()) {
          found.add(
              "%s:%d: %s".formatted(ProductionCode.ROOT.relativize(file), number, line.strip()));
        }
      }
    }
    return found;
  }

  /// Returns the tracked files and the untracked files that git does not ignore.
  private static List<Path> files() throws IOException {
    var git =
        new ProcessBuilder("git", "ls-files", "--cached", "--others", "--exclude-standard")
            .directory(ProductionCode.ROOT.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    var names = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    var files =
        names.lines().map(ProductionCode.ROOT::resolve).filter(Files::isRegularFile).toList();
    assertThat(files).hasSizeGreaterThan(20);
    return files;
  }

  /// The text of a file, empty for one that is not UTF-8 text.
  private static String text(Path file) {
    try {
      return Files.readString(file);
    } catch (MalformedInputException e) {
      return "";
    } catch (IOException e) {
      throw new AssertionError("cannot read " + file, e);
    }
  }
}
