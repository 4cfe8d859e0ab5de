package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests `bin/lumeo` and `dev` with missing prerequisites, using a PATH that contains only the
/// programs that a test adds.
@FirstBatch
@Tag("readme")
class ScriptsIT {
  @TempDir Path scratch;

  private Path programs;

  @BeforeEach
  void aMachineWithoutPrograms() throws IOException {
    programs = Files.createDirectories(scratch.resolve("programs"));
  }

  private void program(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, "#!/bin/bash\n" + text + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /// Adds the real program to the PATH.
  private void real(String program) throws IOException {
    program(programs.resolve(program), "exec " + ExternalTool.find(program) + " \"$@\"");
  }

  /// Runs a script with the test's programs and variables, and nothing else.
  private ExternalTool.Result run(Path script, List<String> variables, Object... arguments) {
    var line = new ArrayList<Object>(List.of("-i", "PATH=" + programs, "HOME=" + scratch));
    line.addAll(variables);
    line.addAll(List.of("/bin/bash", script));
    line.addAll(List.of(arguments));
    return ExternalTool.named("env").run(line.toArray());
  }

  // bin/lumeo

  /// Creates an installation with the launcher, the JARs and an up-to-date cache.
  private Path installed() throws IOException {
    var home = scratch.resolve("lumeo");
    Files.createDirectories(home.resolve("lib"));
    Files.createFile(home.resolve("lib/server.jar"));
    Files.createFile(home.resolve("lumeo-25.0.1+8.aot"));
    real("readlink");
    Files.createDirectories(home.resolve("bin"));
    return Files.copy(RepositoryPaths.path(Path.of("bin/lumeo")), home.resolve("bin/lumeo"));
  }

  /// Creates a stub JDK that only prints its location.
  private Path jdk(String place, String version) throws IOException {
    var home = scratch.resolve(place);
    program(home.resolve("bin/java"), "echo \"" + home + "\"");
    program(home.resolve("bin/javac"), "exit 1");
    Files.writeString(
        home.resolve("release"),
        "IMPLEMENTOR=\"Somebody\"\nJAVA_RUNTIME_VERSION=\"%s\"\n".formatted(version));
    return home;
  }

  private List<String> root() {
    return List.of("LUMEO_ROOT=" + scratch.resolve("root"));
  }

  @Test
  void anInstallationWithoutRuntimeNeedsAJdk25() throws IOException {
    jdk("root/usr/lib/jvm/java-21", "21.0.9+10");
    var outcome = run(installed(), root(), "--version").expectExit(1);
    assertThat(outcome.stderr()).contains("this machine has no JDK 25").hasLineCount(1);
    assertThat(outcome.stdout()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "root/usr/lib/jvm/temurin-25-jdk-amd64",
        "root/opt/jdk-25",
        "root/opt/java/openjdk",
        "root/usr/local/openjdk-25",
        ".sdkman/candidates/java/current",
        ".sdkman/candidates/java/25-tem",
        ".jdks/temurin-25"
      })
  void aJdkIsFoundInTheUsualPlaces(String place) throws IOException {
    jdk("root/usr/lib/jvm/java-21", "21.0.9+10");
    var home = jdk(place, "25.0.1+8");
    assertThat(run(installed(), root(), "--version").expectSuccess().stdout())
        .isEqualTo(home + "\n");
  }

  @Test
  void javaHomeTakesPrecedenceIfJdk25() throws IOException {
    var usual = jdk("root/usr/lib/jvm/temurin-25-jdk-amd64", "25.0.1+8");
    var chosen = jdk("chosen", "25.0.1+8");
    var old = jdk("old", "17.0.1+12");
    var lumeo = installed();
    var variables = new ArrayList<>(root());
    variables.add("JAVA_HOME=" + chosen);
    assertThat(run(lumeo, variables).expectSuccess().stdout()).isEqualTo(chosen + "\n");
    variables.set(1, "JAVA_HOME=" + old);
    assertThat(run(lumeo, variables).expectSuccess().stdout()).isEqualTo(usual + "\n");
  }

  @Test
  void aJdkThatIsOnlyOnThePathIsFound() throws IOException {
    var home = jdk("somewhere/else", "25.0.1+8");
    Files.createSymbolicLink(programs.resolve("java"), home.resolve("bin/java"));
    assertThat(run(installed(), root()).expectSuccess().stdout()).isEqualTo(home + "\n");
  }

  @ParameterizedTest
  @CsvSource({
    "up, server",
    "--debug serve, server",
    "agent --help, agent",
    "cluster up, agent",
    "cluster master, master",
    "cluster datanode, datanode",
    "cluster gateway, gateway",
    "client mount, gateway",
    "pool up, command",
    "snapshot list, command",
    "snapshot copy, transfer",
    "backup restore, transfer"
  })
  void eachRoleHasAnOptionsFileAndNoneIsRestrictedToC1(String command, String role)
      throws IOException {
    program(jdk("root/opt/jdk-25", "25.0.1+8").resolve("bin/java"), "echo \"$*\"");

    var arguments =
        run(installed(), root(), (Object[]) command.split(" ", -1)).expectSuccess().stdout();

    for (var file : List.of("jvm/common.options", "jvm/" + role + ".options")) {
      assertThat(arguments).contains("@" + scratch.resolve("lumeo").resolve(file));
      assertThat(RepositoryPaths.path(Path.of("app/server/src/main/lumeo", file)))
          .content()
          .doesNotContainPattern(
              file.matches(".*(common|server).*")
                  ? "XX:Tier[34e]|AOTReplayTraining"
                  : "TieredStopAtLevel");
    }
  }

  @Test
  void aServerStartsAlthoughItsAotCacheCannotBeCreated() throws IOException {
    var jdk = jdk("root/opt/jdk-25", "25.0.1+8");
    var launcher = installed();
    Files.delete(scratch.resolve("lumeo/lumeo-25.0.1+8.aot"));
    program(programs.resolve("mktemp"), "echo 'No space left on device' >&2; exit 1");

    var outcome = run(launcher, root(), "up").expectSuccess();

    assertThat(outcome.stdout()).isEqualTo(jdk + "\n");
    assertThat(outcome.stderr()).contains("cannot create the AOT cache");
  }

  // ./dev

  /// Copies the script out of the checkout, because a check starts by deleting its log.
  private Path dev() throws IOException {
    Files.createDirectories(scratch.resolve("quality/rig"));
    var packages = Path.of("quality/rig/packages.txt");
    Files.copy(RepositoryPaths.path(packages), scratch.resolve(packages));
    for (var program : List.of("dirname", "mkdir", "rm", "sort", "cat", "grep")) {
      real(program);
    }
    program(programs.resolve("id"), "echo 1000");
    program(scratch.resolve("packaging/toolchain/setup"), "exit 0");
    program(scratch.resolve("app/server/build-if-needed"), "exit 0");
    return Files.copy(RepositoryPaths.path(Path.of("dev")), scratch.resolve("dev"));
  }

  private static List<String> javaHome() {
    return List.of("JAVA_HOME=" + System.getProperty("java.home"));
  }

  @Test
  void devAlonePrintsItsMenu() throws IOException {
    var script = dev();
    var menu = run(script, List.of()).expectSuccess().stdout();
    assertThat(menu.lines())
        .isNotEmpty()
        .allMatch(line -> line.startsWith("./dev ") || line.startsWith("            "))
        .anyMatch(line -> line.matches("\\./dev check {2,}everything CI runs: .*"))
        .anyMatch(line -> line.matches("\\./dev run \\[DIR\\] {2,}build, then lumeo up .*"));
    assertThat(run(script, List.of(), "nonsense").expectExit(2).stderr())
        .isEqualTo("dev: no such verb: nonsense\n" + menu);
  }

  @Test
  void aCheckStopsWithoutItsBuildTools() throws IOException {
    var script = dev();
    program(scratch.resolve("packaging/toolchain/setup"), "exit 1");

    assertThat(run(script, javaHome(), "check").expectExit(1).stdout())
        .endsWith("check: FAILED at: build tools\n");
  }

  @Test
  void aCheckNamesEveryPackageThatIsMissingWhenItMayNotInstallThem() throws IOException {
    var script = dev();
    for (var present : List.of("mvn", "fio", "qemu-img", "qemu-io", "shellcheck")) {
      program(programs.resolve(present), "exit 1");
    }
    var outcome = run(script, javaHome(), "check").expectExit(1);
    assertThat(outcome.stderr())
        .matches(
            "(?s)dev: missing: (.+)\\. Install them \\(on Debian: sudo apt-get install \\1\\) and"
                + " run this again\n")
        .containsPattern(" curl ")
        .containsPattern(" jq ")
        .as("one of its programs is missing")
        .containsPattern(" qemu-utils ")
        .doesNotContainPattern(" fio ")
        .doesNotContainPattern(" shellcheck ");
    assertThat(outcome.stdout()).endsWith("check: FAILED at: programs the tests need\n");
  }

  /// The stub package manager installs empty programs. It records its calls and whether services
  /// may be started.
  @Test
  void checkAsRootInstallsAndListsMissingPackages() throws IOException {
    var script = dev();
    var policy = Files.createDirectories(scratch.resolve("root/usr/sbin")).resolve("policy-rc.d");
    var log = scratch.resolve("apt.log");
    program(programs.resolve("id"), "echo 0");
    for (var program : List.of("chmod", "tail")) {
      real(program);
    }
    program(
        programs.resolve("apt-get"),
        """
        services=started
        [ ! -x "%1$s" ] || services="$(tail -n 1 "%1$s")"
        echo "$services: $*" >>"%2$s"
        """
            .formatted(policy, log));
    var variables = new ArrayList<>(javaHome());
    variables.addAll(root());

    var outcome = run(script, variables, "check");

    var said =
        outcome
            .stdout()
            .lines()
            .filter(line -> line.startsWith("installing from Debian: "))
            .map(line -> line.substring("installing from Debian: ".length()))
            .toList();
    assertThat(said).hasSize(1);
    assertThat(said.getLast().split(" ", -1))
        .contains("curl", "jq", "qemu-utils")
        .doesNotHaveDuplicates();
    assertThat(Files.readAllLines(log))
        .containsExactly("started: -qq -o Acquire::Retries=3 update", installing(said.getLast()));
    assertThat(policy).doesNotExist();
    assertThat(outcome.stdout()).endsWith("check: FAILED at: newer programs than Debian 12 has\n");
  }

  private static String installing(String packages) {
    return "exit 101: -qq -o Acquire::Retries=3 -o Dpkg::Use-Pty=0 install --no-install-recommends "
        + packages;
  }

  /// Creates a one-commit repository with a stub Maven that prints its arguments. Any change
  /// affects one module.
  private Path devInARepository() throws IOException {
    var script = dev();
    Files.writeString(scratch.resolve("quality/rig/packages.txt"), "# nothing\n");
    Files.writeString(scratch.resolve(".gitignore"), "programs\ntarget\n.surefire-*\n");
    program(scratch.resolve("quality/rig/fetch-tools"), "exit 0");
    for (var stub :
        List.of(
            "app/console/build",
            "bin/lumeo",
            "quality/rig/check-machine",
            "quality/check/coverage")) {
      program(scratch.resolve(stub), "exit 0");
    }
    Files.createFile(
        Files.createDirectories(scratch.resolve("quality/suites/core")).resolve("pom.xml"));
    Files.writeString(scratch.resolve("quality/check/class-times.tsv"), "1.5\tio.lumeo.ATest\n");
    var tests = scratch.resolve("engine/persistent-data/src/test/java/io/lumeo/persistentdata");
    Files.createFile(Files.createDirectories(tests).resolve("BTreeTest.java"));
    program(
        scratch.resolve("quality/check/affected"),
        "cat >&2; echo module engine/persistent-data; echo test ReadmeIT");
    for (var program : List.of("tee", "sed", "awk", "git")) {
      real(program);
    }
    program(programs.resolve("shellcheck"), "exit 0");
    program(programs.resolve("mvn"), "echo \"$*\"");
    ExternalTool.named("git").run("init", scratch).expectSuccess();
    commit("first");
    return script;
  }

  private void commit(String newFile) throws IOException {
    Files.createFile(scratch.resolve(newFile));
    var git =
        ExternalTool.of(
            List.of(
                "git",
                "-C",
                scratch.toString(),
                "-c",
                "user.name=A",
                "-c",
                "user.email=a@example.com"));
    git.run("add", ".").expectSuccess();
    git.run("commit", "--no-gpg-sign", "-m", newFile).expectSuccess();
  }

  @Test
  void changesAreRelativeToLastFullyPassingCommit() throws IOException {
    var script = devInARepository();
    assertThat(run(script, javaHome(), "check", "--change").expectSuccess().stdout())
        .contains("checking everything")
        .doesNotContain("affected by");

    // None of these runs shows that the second commit passes the full check.
    commit("second");
    run(script, javaHome(), "check", "--change").expectSuccess();
    program(programs.resolve("shellcheck"), "exit 1");
    run(script, javaHome(), "check").expectExit(1);
    program(programs.resolve("shellcheck"), "exit 0");
    Files.createFile(scratch.resolve("untracked"));
    run(script, javaHome(), "check").expectSuccess();

    var change = run(script, javaHome(), "check", "--change").expectSuccess();
    assertThat(change.stderr().lines()).containsExactly("second", "untracked");
    assertThat(change.stdout())
        .contains(
            " spotless:check\n",
            "-Dtest=io/lumeo/persistentdata/*Test ",
            "-Dit.test=io/lumeo/persistentdata/*IT,ReadmeIT ",
            "-Danalysis.sources=engine/persistent-data/src/main/java/**/*.java ");
    assertThat(run(script, javaHome(), "check", "--change", "HEAD").stderr().lines())
        .containsExactly("untracked");
  }

  @Test
  void pastChangesAreTimedWithTheFilesThatTheyChanged() throws IOException {
    devInARepository();
    var path = Path.of("quality/check/time-changes");
    var script = Files.copy(RepositoryPaths.path(path), scratch.resolve(path));
    for (var program : List.of("bash", "comm", "cut", "seq", "touch", "wc", "xargs")) {
      real(program);
    }
    commit("second");
    commit("third");

    assertThat(run(script, javaHome(), 1).expectSuccess().stdout())
        .matches("\\| 1 \\| third \\| 1 \\| 1 \\| \\d+ s \\|\n");
    assertThat(Files.readAllLines(scratch.resolve("target/time-changes.log")))
        .contains("third", "check: passed")
        .doesNotContain("second");
    assertThat(run(script, javaHome()).expectSuccess().stdout()).hasLineCount(3);
    assertThat(run(script, javaHome(), 4).expectExit(2).stderr()).contains("from 1 to 3");
    program(programs.resolve("mvn"), "exit 1");
    assertThat(run(script, javaHome(), 1).expectExit(1).stderr()).contains("failed; see target/");
  }

  @Test
  void checkRejectsUnknownArguments() throws IOException {
    var script = devInARepository();
    assertThat(run(script, javaHome(), "check", "--change", "nowhere").expectExit(1).stderr())
        .contains("'nowhere' is not a commit");
    assertThat(run(script, javaHome(), "check", "--quick").expectExit(1).stderr())
        .contains("check takes --rest, --change [BASE], --nightly [PART] or nothing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"spotless:check", "suites", "integration"})
  void aCheckFailsWhicheverOfItsMavensDoes(String argument) throws IOException {
    var script = devInARepository();
    program(programs.resolve("mvn"), "[[ $* != *" + argument + "* ]]");
    assertThat(run(script, javaHome(), "check").expectExit(1).stdout())
        .containsPattern(
            "check: FAILED at: (formatting|build, unit tests|integration tests, .*)\n$");
  }

  @ParameterizedTest
  @ValueSource(strings = {"suites,coverage", "integration,coverage", "jacoco:report"})
  void coverageFailsWhicheverOfItsMavensDoes(String argument) throws IOException {
    var script = devInARepository();
    program(programs.resolve("mvn"), "[[ $* != *" + argument + "* ]]");
    assertThat(run(script, javaHome(), "coverage").expectExit(1).stdout())
        .contains("coverage: FAILED at: ");
  }

  @Test
  void theRestOfTheCheckSelectsOnlyAmongUnitTests() throws IOException {
    var output = run(devInARepository(), javaHome(), "check", "--rest").expectSuccess().stdout();

    assertThat(output.lines().filter(line -> line.contains("-Drest=true -Dgroups=slow | seeded")))
        .singleElement()
        .asString()
        .contains("--activate-profiles suites");
    assertThat(output).contains("--activate-profiles integration");
  }

  @Test
  void theTestCommandInstallsNothingAndCountsTheTests() throws IOException {
    var script = devInARepository();
    Files.writeString(scratch.resolve("quality/rig/packages.txt"), "absent absent\n");
    program(
        programs.resolve("mvn"),
        "echo \"$*\"; echo 'Tests run: 3, Failures: 0, Errors: 0, Skipped: 0'");

    assertThat(run(script, javaHome(), "test").expectSuccess().stdout())
        .contains(" verify --activate-profiles suites -Dquick=true\n")
        .endsWith("tests: 3 passed, 0 failed, 0 skipped\ntest: passed\n");
  }

  @Test
  void theTestCommandShowsUnknownWarningsAndRecordsTheTimeOfEachClass() throws IOException {
    var script = devInARepository();
    program(
        programs.resolve("mvn"),
        """
        echo '[WARNING] * Required filename-based automodules detected: [re2j-1.8.jar]. *'
        echo '[WARNING] A.java: unchecked cast'
        echo '[INFO] Tests run: 1, Time elapsed: 0.25 s -- in io.lumeo.ATest'
        echo '[INFO] Tests run: 1, Time elapsed: 1,200 s -- in io.lumeo.BTest'
        """);

    assertThat(run(script, javaHome(), "test").expectSuccess().stdout())
        .contains("unchecked cast")
        .doesNotContain("automodules", "[INFO]");
    assertThat(scratch.resolve("target/test-times.tsv"))
        .hasContent("1200\tio.lumeo.BTest\n0.2\tio.lumeo.ATest");
  }

  @Test
  void repeatStopsAtTheFirstFailureAndNeverPassesWithoutATest() throws IOException {
    var script = devInARepository();
    real("nproc");
    assertThat(run(script, javaHome(), "repeat", "NoTest").expectExit(1).stderr())
        .contains("no test class 'NoTest'");
    assertThat(run(script, javaHome(), "repeat", "BTreeTest#none").expectExit(1).stderr())
        .contains("no test matches");
    program(
        programs.resolve("mvn"),
        """
        [[ $* != *-DskipTests* ]] || exit 0
        echo 'Tests run: 1, Failures: 0, Errors: 0, Skipped: 0'
        printf x >>runs
        [ "$(<runs)" != xxxxx ]
        """);

    assertThat(run(script, javaHome(), "repeat", "BTreeTest", 3).expectSuccess().stdout())
        .contains("tests: 3 passed");
    assertThat(run(script, javaHome(), "repeat", "BTreeTest").expectExit(1).stdout())
        .endsWith("repeat: FAILED at: run 2 of 10\n");
  }

  @ParameterizedTest
  @CsvSource({"85, 76, 0", "85, 75, 1", "84, 100, 1"})
  void coverageMustExceedItsMinimumInTheWholeAndReachItInEachModule(
      int strict, int other, int exitCode) throws IOException {
    var path = Path.of("quality/check/coverage");
    Files.createDirectories(scratch.resolve(path).getParent());
    var script = Files.copy(RepositoryPaths.path(path), scratch.resolve(path));
    for (var program : List.of("dirname", "sed", "awk")) {
      real(program);
    }
    moduleWithCoverage("base/strict", "<coverage.minimum>0.85</coverage.minimum>", strict);
    var report = moduleWithCoverage("base/other", "", other);

    assertThat(run(script, List.of()).expectExit(exitCode).stdout())
        .contains("200 lines  the whole product");
    Files.delete(report);
    assertThat(run(script, List.of()).exit()).as("without a module's report").isNotZero();
  }

  private Path moduleWithCoverage(String name, String pom, int percent) throws IOException {
    var module = scratch.resolve(name);
    Files.createDirectories(module.resolve("src/main/java"));
    Files.writeString(module.resolve("pom.xml"), pom);
    return Files.writeString(
        Files.createDirectories(module.resolve("target/site/jacoco")).resolve("jacoco.csv"),
        "header\n,,,,,,,%d,%d\n".formatted(100 - percent, percent));
  }

  @Test
  void failureOfAnEarlierRunDoesNotFailACheck() throws IOException {
    var script = devInARepository();
    var reports = Files.createDirectories(scratch.resolve("engine/thin/target/failsafe-reports"));
    var summary = Files.createFile(reports.resolve("failsafe-summary.xml"));
    program(programs.resolve("mvn"), "[[ $* != *integration* || ! -e '%s' ]]".formatted(summary));

    run(script, javaHome(), "check").expectSuccess();
  }

  @Test
  void killedCheckDoesNotReportSuccess() throws IOException {
    var script = devInARepository();
    program(programs.resolve("shellcheck"), "kill $PPID");

    assertThat(run(script, javaHome(), "check").expectExit(1).stdout())
        .endsWith("check: FAILED at: shell scripts\n");
  }

  @Test
  void aNightlyCheckExcludesNothing() throws IOException {
    assertThat(run(devInARepository(), javaHome(), "check", "--nightly").expectSuccess().stdout())
        .contains(" -Dnightly=true -DexcludedGroups=\n");
  }

  @Test
  void aNightlyPartRunsOnlyItsTestsAndDoesNotCountAsAFullCheck() throws IOException {
    var script = devInARepository();
    program(
        scratch.resolve("quality/check/nightly-parts"),
        "echo one a/ATest; echo one a/BIT; echo two a/CIT");
    commit("second");

    assertThat(run(script, javaHome(), "check", "--nightly", "one").expectSuccess().stdout())
        .contains(
            " -Dnightly=true -DexcludedGroups= ",
            " -Dtest=NoTest,a/ATest\n",
            " -Dit.test=NoIT,a/BIT\n");
    assertThat(run(script, javaHome(), "check", "--nightly", "two").expectSuccess().stdout())
        .contains(" -Dtest=NoTest\n", " -Dit.test=NoIT,a/CIT\n");
    assertThat(run(script, javaHome(), "check", "--nightly", "three").expectExit(1).stderr())
        .contains("no part 'three'; its parts are: one two");
    assertThat(run(script, javaHome(), "check", "--change").expectSuccess().stdout())
        .contains("checking everything");
  }

  @Test
  void releaseNotesAreThoseOfTheVersionThatTheTagNames() throws IOException {
    var path = Path.of("packaging/release-notes");
    Files.createDirectories(scratch.resolve("packaging"));
    var script = Files.copy(RepositoryPaths.path(path), scratch.resolve(path));
    for (var program : List.of("dirname", "sed", "awk")) {
      real(program);
    }
    Files.writeString(scratch.resolve("pom.xml"), "  <version>1.1.0</version>\n");
    var changelog = scratch.resolve("CHANGELOG.md");
    Files.writeString(changelog, "## 1.1.0 (2030-01-01)\n### New\nA\n## 1.0.0 (2029-01-01)\nB\n");

    assertThat(run(script, List.of(), "v1.1.0").expectSuccess().stdout()).isEqualTo("### New\nA\n");
    assertThat(run(script, List.of(), "v1.0.0").expectExit(1).stderr()).contains("version 1.1.0");
    Files.writeString(changelog, "## Unreleased\nA\n");
    assertThat(run(script, List.of(), "v1.1.0").expectExit(1).stderr()).contains("no entry");
  }

  @Test
  void aReleaseThatTheCloneLacksIsReported() {
    var build =
        ExternalTool.of(
            List.of(RepositoryPaths.root().resolve("quality/rig/build-release").toString()));
    assertThat(
            build
                .with("LUMEO_TOOLS", scratch.toString())
                .run("1".repeat(40))
                .expectExit(1)
                .stderr())
        .contains("this clone lacks commit", "git fetch --unshallow");
  }

  @Test
  void checkSummaryListsFailuresAndClassesThatNeverEnded() throws IOException {
    var script = devInARepository();
    program(
        programs.resolve("mvn"),
        """
        case "$*" in *verify*)
          printf '[INFO] Running io.lumeo.%s\\n' StuckTest QuickTest
          echo '[INFO] Tests run: 1, Failures: 0, Time elapsed: 0.1 s -- in io.lumeo.QuickTest'
          echo '[ERROR] io.lumeo.SomeTest.sums -- Time elapsed: 0.1 s <<< FAILURE!'
          echo 'expected: 4 but was: 5'
          exit 1
        esac\
        """);

    var said = run(script, javaHome(), "check").expectExit(1).stdout();

    assertThat(said.substring(said.indexOf("== summary")))
        .contains("SomeTest.sums", "expected: 4 but was: 5", "never ended: io.lumeo.StuckTest")
        .containsOnlyOnce("never ended");
  }

  @Test
  void aCheckFailsWhenATestWasSkipped() throws IOException {
    var script = devInARepository();
    var tests = "[INFO] Tests run: 3, Failures: 0, Errors: 0, Skipped: ";
    program(programs.resolve("mvn"), "echo '" + tests + "0'");
    assertThat(run(script, javaHome(), "check").expectSuccess().stdout())
        .contains("tests: 6 passed, 0 failed, 0 skipped")
        .endsWith("check: passed\n");
    program(programs.resolve("mvn"), "echo '" + tests + "1'");
    assertThat(run(script, javaHome(), "check").expectExit(1).stdout())
        .contains("tests: 4 passed, 0 failed, 2 skipped")
        .endsWith("check: FAILED at: test results\n");
  }
}
