package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.rig.Launcher;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests `bin/lumeo` in a fresh checkout: it builds with Maven once, rebuilds when a relevant
/// source changes, and starts from an AOT cache.
///
/// The checkout is a copy, and [StockMachineIT] builds one for real. Here, Maven is a stub that
/// counts its calls. Tests that only count builds also stub Java.
@FirstBatch
@Tag("bin")
class FirstUseOfACheckoutIT {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();
  private static final Path BUILT = ROOT.resolve("app/server/target/current");
  private static final List<String> DIRECTORIES =
      List.of(
          "base", "engine", "net", "storage", "cluster", "drivers", "operations", "app", "quality");

  private static final Pattern ARTIFACT =
      Pattern.compile("</parent>\\s*<artifactId>([a-z0-9-]+)</artifactId>");

  /// Matches a non-test dependency on a Lumeo module.
  private static final Pattern USED =
      Pattern.compile(
          "<groupId>io\\.lumeo</groupId>\\s*<artifactId>([a-z0-9-]+)</artifactId>\\s*</dependency>");

  @TempDir Path scratch;

  private Path checkout = Path.of("");
  private Path calls = Path.of("");

  @BeforeEach
  void copyTheSources() throws IOException {
    checkout = scratch.resolve("checkout");
    calls = Files.createFile(scratch.resolve("calls"));
    var sources = new ArrayList<>(List.of(ROOT.resolve("pom.xml"), ROOT.resolve("bin/lumeo")));
    sources.add(ROOT.resolve(".mvn/jvm.config"));
    try (var files = Files.list(ROOT.resolve("packaging/toolchain"))) {
      files.forEach(sources::add);
    }
    for (var module : modules().values()) {
      if (Files.exists(module.resolve("src"))) {
        // One Java file of each source tree is enough.
        var trees = new HashSet<Path>();
        try (var files = Files.walk(module.resolve("src"))) {
          files
              .filter(Files::isRegularFile)
              .filter(file ->
                  !file.toString().endsWith(".java")
                      || trees.add(module.relativize(file).subpath(0, 2)))
              .forEach(sources::add);
        }
      }
      try (var files = Files.list(module)) { // the POM and the npm files
        files.filter(Files::isRegularFile).forEach(sources::add);
      }
    }
    for (var source : sources) {
      var copy = checkout.resolve(ROOT.relativize(source));
      Files.createDirectories(copy.getParent());
      Files.copy(source, copy);
    }
    var maven = Files.createDirectory(scratch.resolve("bin")).resolve("mvn");
    script(
        maven,
        """
        #!/usr/bin/env bash
        set -e
        echo "$@" >>%1$s
        touch app/server/target/current/built
        """
            .formatted(calls));
  }

  /// With `AOTMode=on` a JVM refuses to start unless it can use the cache that it is given.
  @ParameterizedTest
  @ValueSource(
      strings = {"volume", "up", "agent", "cluster master", "cluster datanode", "cluster gateway"})
  void everyRoleStartsFromTheCache(String command) throws IOException {
    var said =
        ExternalTool.of(LumeoUpProcess.command())
            .with("JAVA_HOME", System.getProperty("java.home"))
            .with(Launcher.OPTIONS_VARIABLE, "-XX:AOTMode=on -Xlog:aot")
            .run((Object[]) (command + " --help").split(" ", -1))
            .expectSuccess();

    assertThat(said.stdout())
        .contains("Opened AOT cache %s/lumeo-".formatted(BUILT.toRealPath()), "Usage:");
  }

  @Test
  void aCommandLoadsNoClassesOfTheServers() {
    var loaded =
        ExternalTool.of(LumeoUpProcess.command())
            .with(Launcher.OPTIONS_VARIABLE, "-XX:AOTMode=on -Xlog:class+load")
            .run("--version")
            .expectSuccess()
            .stdout();

    assertThat(loaded.lines())
        .anyMatch(line -> line.contains("VolumeCommands source: shared objects file"))
        .noneMatch(line -> line.contains("org.apache.ratis.") || line.contains("org.rocksdb."));
  }

  @Test
  void onlyOneOfTwoConcurrentFirstRunsCreatesCache() throws Exception {
    buildWithoutTraining();
    var trainings = scratch.resolve("trainings");
    var lumeo = counting();
    // The first training run continues only once the other process is waiting for it.
    script(
        scratch.resolve("java/bin/java"),
        """
        #!/bin/sh
        case $* in *TrainingRun*) ;; *) exit 0 ;; esac
        echo once >>%1$s
        until [ "$(wc -l <%1$s)" -gt 1 ] || grep -q -- "-> FLOCK .*:$(stat -c %%i %2$s) " /proc/locks; do :; done
        """
            .formatted(trainings, checkout.resolve("app/server/target/current")));

    var other = CompletableFuture.supplyAsync(() -> lumeo.run("--version"));
    lumeo.run("--version").expectSuccess();
    other.get().expectSuccess();

    assertThat(trainings).hasContent("once");
  }

  /// The web console needs npm to be built; everything else does not need the console.
  @Test
  void buildWithoutNpmSkipsConsoleAndReportsIt() throws IOException {
    var build = checkout.resolve("app/console/build").toString();
    var withoutNpm = Files.createDirectory(scratch.resolve("without-npm"));
    for (var program : List.of("bash", "dirname", "env", "find", "mkdir", "readlink", "rm")) {
      Files.createSymbolicLink(
          withoutNpm.resolve(program),
          Path.of(ExternalTool.named("which").run(program).stdout().strip()));
    }
    var tool =
        ExternalTool.of(List.of(build))
            .with("PATH", withoutNpm.toString())
            .with("XDG_CACHE_HOME", withoutNpm.toString());

    assertThat(tool.run("check").expectExit(1).stderr()).contains("Node.js is missing");
    tool.run("pages").expectSuccess();

    // bin/lumeo now finds npm and rebuilds. The stub Maven builds no console, so the warning
    // repeats.
    buildWithoutTraining();
    assertThat(counting().run("--version").expectSuccess().stderr())
        .contains("lumeo: built without its web console: Node.js is missing or too old");
    assertThat(builds()).isEqualTo(1);
  }

  @Test
  void onlyOneOfTwoConcurrentFirstRunsBuilds() throws Exception {
    buildWithoutTraining();
    var lumeo = counting();
    script(
        scratch.resolve("bin/mvn"),
        """
        #!/bin/sh
        echo once >>%1$s
        until [ "$(wc -l <%1$s)" -gt 1 ] || grep -q -- "-> FLOCK .*:$(stat -c %%i app/server) " /proc/locks; do :; done
        touch app/server/target/current/built
        """
            .formatted(calls));

    var other = CompletableFuture.supplyAsync(() -> lumeo.run("--version"));
    lumeo.run("--version").expectSuccess();
    other.get().expectSuccess();

    assertThat(calls).hasContent("once");
  }

  @Test
  void rebuildsWhenRuntimeSourceChanges() throws IOException {
    buildWithoutTraining();
    touch(checkout.resolve("app/server"), "src/main");
    assertThat(counting().run("--version").expectSuccess().stdout()).startsWith("lumeo ");
    assertThat(calls).hasContent("-B -T 1C -Dproduct -pl app/server -am package");
    counting().run("--version").expectSuccess();
    assertThat(builds()).isEqualTo(1);

    var used = modulesOfTheServer();
    assertThat(used).contains("server", "cli", "nbd", "thin", "persistent-data", "block");
    int builds = 1;
    for (var module : used) {
      touch(checkout.resolve(ROOT.relativize(modules().get(module))), "src/main");
      counting().run("--version").expectSuccess();
      builds++;
      assertThat(builds()).as("builds after a change in " + module).isEqualTo(builds);
    }
  }

  /// Covers modules that the server may use in the future.
  @Test
  void everyModuleDirectoryExceptTestsIsScanned() throws IOException {
    buildWithoutTraining();
    touch(checkout.resolve("app/server"), "src/main");
    counting().run("--version").expectSuccess();
    int builds = 1;
    for (var directory : DIRECTORIES.subList(0, DIRECTORIES.size() - 1)) {
      touch(checkout.resolve(directory), "src/main");
      counting().run("--version").expectSuccess();
      builds++;
      assertThat(builds()).as("builds after a change in " + directory).isEqualTo(builds);
    }
    var page = checkout.resolve("app/console/src/main/web/console.tsx");
    Files.setLastModifiedTime(page, FileTime.from(Instant.now()));
    counting().run("--version").expectSuccess();
    builds++;
    assertThat(builds()).as("builds after a change of the console").isEqualTo(builds);
    touch(checkout.resolve("quality"), "src/main");
    touch(checkout.resolve("app/server"), "src/test");
    counting().run("--version").expectSuccess();
    assertThat(builds()).as("builds after a change of tests").isEqualTo(builds);
  }

  @Test
  void cacheCreationFailureIsReportedOnceAndNotFatal() throws IOException {
    buildWithoutTraining();

    var first = lumeo().run("--version").expectSuccess();

    var log = only(".log", "aot-");
    assertThat(first.stderr())
        .endsWith(
            "lumeo: cannot create the AOT cache, so every start is slower; %s says why%n"
                .formatted(log));
    assertThat(log).content().contains("Training");
    var second = lumeo().run("--version").expectSuccess();
    assertThat(second.stdout()).isEqualTo(first.stdout());
    assertThat(second.stderr()).isEmpty();
  }

  /// Provides the build output without the AOT training files, to save time.
  private void buildWithoutTraining() throws IOException {
    var built = Files.createDirectories(checkout.resolve("app/server/target/current"));
    ExternalTool.named("cp")
        .run(
            "-r",
            BUILT.resolve("lib"),
            BUILT.resolve("jvm"),
            BUILT.resolve("logback.xml"),
            BUILT.resolve("logging.properties"),
            built)
        .expectSuccess();
    var jar = only(".jar", "server-");
    try (var content = FileSystems.newFileSystem(jar)) {
      Files.delete(content.getPath("io/lumeo/server/AotTrainingRun.class"));
    }
  }

  /// Uses a no-op Java stub.
  private ExternalTool counting() throws IOException {
    var java = scratch.resolve("java");
    if (Files.notExists(java)) {
      Files.createDirectories(java.resolve("bin"));
      Files.writeString(java.resolve("release"), "JAVA_RUNTIME_VERSION=\"25\"\n");
      for (var program : List.of("java", "javac")) {
        script(java.resolve("bin").resolve(program), "#!/bin/sh\necho lumeo \"$@\"\n");
      }
    }
    return lumeo().with("JAVA_HOME", java.toString());
  }

  private static void script(Path file, String text) throws IOException {
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private ExternalTool lumeo() {
    return ExternalTool.of(List.of(checkout.resolve("bin/lumeo").toString()))
        .with("PATH", scratch.resolve("bin") + ":" + System.getenv("PATH"))
        .with("JAVA_HOME", System.getProperty("java.home"));
  }

  private long builds() throws IOException {
    return Files.readAllLines(calls).size();
  }

  /// Returns the only build artifact with the given suffix and prefix.
  private Path only(String end, String begin) throws IOException {
    try (var files = Files.walk(checkout.resolve("app/server/target/current"))) {
      var found =
          files
              .filter(file -> file.getFileName().toString().startsWith(begin))
              .filter(file -> file.getFileName().toString().endsWith(end))
              .toList();
      assertThat(found).as("files named %s…%s", begin, end).hasSize(1);
      return found.getFirst();
    }
  }

  /// Changes a source somewhere under `directory`.
  private static void touch(Path directory, String kind) throws IOException {
    try (var files = Files.walk(directory)) {
      var source =
          files
              .filter(file -> ("/" + directory.relativize(file)).contains("/" + kind + "/"))
              .filter(file -> file.toString().endsWith(".java"))
              .findFirst()
              .orElseThrow();
      Files.setLastModifiedTime(source, FileTime.from(Instant.now()));
    }
  }

  /// Our modules' directories by their names.
  private static Map<String, Path> modules() throws IOException {
    var modules = new TreeMap<String, Path>();
    for (var directory : DIRECTORIES) {
      try (Stream<Path> files = Files.walk(ROOT.resolve(directory), 2)) {
        for (var file : files.filter(file -> file.endsWith("pom.xml")).toList()) {
          var artifact = ARTIFACT.matcher(Files.readString(file));
          assertThat(artifact.find()).as("the name of " + file).isTrue();
          modules.put(artifact.group(1), file.getParent());
        }
      }
    }
    return modules;
  }

  /// Returns the names of the server's modules, according to the POMs.
  private static List<String> modulesOfTheServer() throws IOException {
    var modules = modules();
    var found = new TreeSet<String>();
    var open = new ArrayDeque<>(List.of("server"));
    while (!open.isEmpty()) {
      var module = open.pop();
      if (found.add(module)) {
        var used = USED.matcher(Files.readString(modules.get(module).resolve("pom.xml")));
        while (used.find()) {
          open.push(used.group(1));
        }
      }
    }
    return List.copyOf(found);
  }
}
