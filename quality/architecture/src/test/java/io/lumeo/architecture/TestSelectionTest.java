package io.lumeo.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Verifies that `./dev check --change` selects the affected tests and skips none silently, and
/// that the parts of the nightly check cover all tests.
class TestSelectionTest {
  private static final String COMPATIBILITY = "quality/compatibility";
  private static final Pattern MODULE = Pattern.compile("(?m)^ {4}<module>(.+)</module>");
  private static final Pattern TAG = Pattern.compile("(?m)^@Tag\\(\"(.+)\"\\)");
  private static final Pattern NIGHTLY =
      Pattern.compile("(?m)(^ *@Nightly|^ *@SeededTest.*nightly|Repetitions\\.of\\()");

  /// Modules that are tested with real processes only in the nightly check, to save time.
  private static final List<String> ONLY_NIGHTLY = List.of("backup", "erasure");

  @Test
  void everyCompatibilityTestDeclaresCoverageAndEveryModuleIsCovered() throws IOException {
    var provable = new TreeSet<>(List.of("readme", "docs", "bin", "packaging"));
    modules().stream()
        .filter(module -> !module.startsWith("quality/"))
        .forEach(module -> provable.add(nameOf(Path.of(module))));
    var proved = new TreeSet<String>();
    for (var test : testsOf(COMPATIBILITY)) {
      var tags = matches(TAG, test);
      assertThat(tags).as("the tags of " + nameOf(test)).isNotEmpty().isSubsetOf(provable);
      boolean isNightly = Files.readString(test).contains("\n@Nightly");
      tags.stream().filter(tag -> !isNightly || ONLY_NIGHTLY.contains(tag)).forEach(proved::add);
    }
    assertThat(proved).isEqualTo(provable);
  }

  @Test
  void nightlyOnlyTestsAreListed() throws IOException {
    var page = Files.readString(ProductionCode.ROOT.resolve("docs/design/testing.md"));
    var nightly = new ArrayList<String>();
    for (var module : modules()) {
      for (var test : testsOf(module)) {
        if (!matches(NIGHTLY, test).isEmpty()) {
          nightly.add("`" + nameOf(test) + "`");
        }
      }
    }
    assertThat(page.substring(page.indexOf("## Which check runs what"))).contains(nightly);
  }

  @Test
  void everyTestBelongsToExactlyOneNightlyPart() throws IOException {
    var classes = new ArrayList<String>();
    for (var module : modules()) {
      testsOf(module)
          .forEach(
              test -> classes.add(test.toString().replaceAll(".*/src/test/java/|\\.java$", "")));
    }
    assertThat(nightlyPartsColumn(1))
        .doesNotHaveDuplicates()
        .containsExactlyInAnyOrderElementsOf(classes);
  }

  @Test
  void everyModuleWithUnitTestsIsInExactlyOneSuite() throws IOException {
    var tested = new ArrayList<String>();
    for (var module : modules()) {
      if (testsOf(module).stream().anyMatch(test -> nameOf(test).endsWith("Test"))) {
        var pom = ProductionCode.ROOT.resolve(module).resolve("pom.xml");
        tested.addAll(matches(Pattern.compile("</parent>\\s*<artifactId>(.+)<"), pom));
      }
    }
    var suites = ProductionCode.ROOT.resolve("quality/suites");
    var testJar = Pattern.compile("<artifactId>(.+)<.*\\s*<version>.*\\s*<type>test-jar");
    var app = matches(Pattern.compile("io.lumeo:(.+):test-jar"), suites.resolve("app/pom.xml"));
    var scanned = new ArrayList<>(matches(testJar, suites.resolve("core/pom.xml")));
    scanned.addAll(app);

    assertThat(matches(testJar, suites.resolve("app/pom.xml"))).containsAll(app);
    assertThat(scanned).containsExactlyInAnyOrderElementsOf(tested);
  }

  @Test
  void everyModuleHasATestThatTheQuickRunIncludes() throws IOException {
    var excluded = Pattern.compile("(@Slow|@Nightly)");
    for (var module : ProductionCode.modules()) {
      var quick = new ArrayList<Path>();
      for (var test : testsOf(module.toString())) {
        if (nameOf(test).endsWith("Test") && matches(excluded, test).isEmpty()) {
          quick.add(test);
        }
      }
      assertThat(quick).as("the fast tests of %s", module).isNotEmpty();
    }
  }

  @Test
  void everyNightlyPartIsScheduledAndDocumented() throws IOException {
    var parts = new TreeSet<>(nightlyPartsColumn(0));
    var workflow = ProductionCode.ROOT.resolve(".github/workflows/nightly.yaml");
    assertThat(matches(Pattern.compile("(?m)^ +- ([a-z-]+)$"), workflow))
        .containsExactlyInAnyOrderElementsOf(parts);
    assertThat(
            matches(
                Pattern.compile("(?m)^\\| `([a-z-]+)` \\|"),
                ProductionCode.ROOT.resolve("CONTRIBUTING.md")))
        .containsExactlyInAnyOrderElementsOf(parts);
  }

  @Test
  void theReadmeAndTheHouseRulesAreAlwaysChecked() {
    assertThat(affectedBy(""))
        .containsExactly("module quality/architecture", "test ReadmeIT", "test ScriptsIT");
  }

  @Test
  void sourceAffectsItsModuleDependentsAndTheirTests() {
    assertThat(affectedBy("net/nbd/src/main/java/io/lumeo/nbd/server/NbdServer.java"))
        .contains("module net/nbd", "module app/rest", "module app/cli", "module app/server")
        .contains("test QemuReadsOurExportIT", "test MountIT")
        .doesNotContain("module engine/thin", "module drivers/lvm", "test LvmGrowthIT")
        .isEqualTo(affectedBy("net/nbd/pom.xml"));
  }

  @Test
  void aTestAffectsItsModuleAloneAndAFixtureThoseThatUseIt() {
    assertThat(
            affectedBy("drivers/lvm/src/test/java/io/lumeo/lvm/plan/LvmChangeValidatorTest.java"))
        .contains("module drivers/lvm")
        .doesNotContain("module app/server", "test LvmGrowthIT");
    assertThat(affectedBy("drivers/lvm/src/test/java/io/lumeo/lvm/SimulatedHost.java"))
        .contains("module operations/agent", "module app/server");
    assertThat(
            affectedBy(
                COMPATIBILITY + "/src/test/java/io/lumeo/compatibility/OnDiskVolumeGroup.java"))
        .contains("test LvmGrowthIT")
        .doesNotContain("test QemuReadsOurExportIT");
  }

  @Test
  void aDocumentAffectsTheTestsThatReadIt() {
    assertThat(affectedBy("docs/how-to/lvm.md")).contains("test LvmDocsIT");
    assertThat(affectedBy("docs/how-to/pools.md")).contains("test EveryCommandInTheDocsIT");
    assertThat(affectedBy("docs/how-to/troubleshooting.md"))
        .contains("test TroubleshootingGuideIT");
    assertThat(affectedBy("docs/grafana/lumeo-pool.json")).contains("module operations/alerts");
    assertThat(affectedBy("docs/design/locking.md")).isEqualTo(affectedBy(""));
  }

  @Test
  void aFileThatNoRuleKnowsAffectsEverything() throws IOException {
    assertThat(affectedBy("something/new"))
        .contains("module base/block", "module app/console")
        .containsAll(testsOf(COMPATIBILITY).stream().map(test -> "test " + nameOf(test)).toList())
        .isEqualTo(affectedBy("pom.xml"));
  }

  private static List<String> nightlyPartsColumn(int index) {
    return ExternalTool.of(
            List.of(ProductionCode.ROOT.resolve("quality/check/nightly-parts").toString()))
        .run()
        .expectSuccess()
        .stdout()
        .lines()
        .map(line -> line.split(" ", -1)[index])
        .toList();
  }

  private static List<String> affectedBy(String file) {
    return ExternalTool.named("sh")
        .run(
            "-c",
            "echo \"$1\" | \"$0\"",
            ProductionCode.ROOT.resolve("quality/check/affected"),
            file)
        .expectSuccess()
        .stdout()
        .lines()
        .toList();
  }

  private static List<String> modules() throws IOException {
    return matches(MODULE, ProductionCode.ROOT.resolve("pom.xml"));
  }

  private static List<Path> testsOf(String module) throws IOException {
    var directory = ProductionCode.ROOT.resolve(module).resolve("src/test/java");
    if (Files.notExists(directory)) {
      return List.of();
    }
    try (var files = Files.walk(directory)) {
      return files.filter(file -> file.toString().matches(".*(Test|IT)\\.java")).toList();
    }
  }

  private static List<String> matches(Pattern pattern, Path file) throws IOException {
    return pattern.matcher(Files.readString(file)).results().map(match -> match.group(1)).toList();
  }

  private static String nameOf(Path path) {
    return path.getFileName().toString().replace(".java", "");
  }
}
