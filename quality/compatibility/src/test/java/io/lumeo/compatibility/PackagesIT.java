package io.lumeo.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.FetchedTools;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.PrivateMountNamespace;
import java.io.IOException;
import java.lang.module.ModuleDescriptor.Requires.Modifier;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the packages of `./dev dist` in bare environments: the tarball without variables, the
/// Debian package in a new Debian, and the image alone. Needs root.
@Tag("packaging")
@Tag("bin")
class PackagesIT {
  private static final Path ROOT = Path.of(System.getProperty("lumeo.root")).toAbsolutePath();
  private static final Pattern JAVA_MODULE = Pattern.compile("\\b(?:java|jdk)\\.[a-z.]+\\b");

  @TempDir private static Path scratch;

  /// Returns the package directory. AOT caches take minutes to build, so only the nightly check and
  /// nightly tests include them.
  private static Path dist(boolean withCaches) {
    var dir = scratch.resolve(withCaches ? "dist" : "quick");
    if (Files.notExists(dir)) {
      var dist = ROOT.resolve("packaging/dist").toString();
      ExternalTool.of(withCaches ? List.of(dist) : List.of(dist, "--quick"))
          .with("JAVA_HOME", System.getProperty("java.home"))
          .within(TestTimeouts.LONG_JOB)
          .run(dir)
          .expectSuccess();
    }
    return dir;
  }

  /// Runs a command in a chroot with private mounts.
  private static ExternalTool in(Path root, String user, String... words) {
    var command = new ArrayList<>(PrivateMountNamespace.with());
    command.addAll(
        List.of(
            "sh",
            "-c",
            "mount --bind \"$0\" \"$0\" && mount -t proc proc \"$0/proc\" && exec chroot --userspec=\"$@\"",
            root.toString(),
            user,
            root.toString()));
    command.addAll(List.of(words));
    return ExternalTool.of(command);
  }

  /// An export loads the library before it looks for a log. The JAR has none to extract.
  private static void loadsRocksDb(ExternalTool lumeo, Path config, String seenAs)
      throws IOException {
    Files.writeString(config, "node_id: master-1\ndata_dir: master-1\n");
    lumeo.run("cluster", "init", seenAs + ".admin", "--config", seenAs).expectSuccess();
    assertThat(
            lumeo.run("cluster", "export-master", seenAs + ".export", "--config", seenAs).stderr())
        .contains("has no Raft log");
  }

  private static Path made(String glob) throws IOException {
    return find(dist(Boolean.getBoolean("nightly")), glob);
  }

  /// Returns the directory of the archive, which is unpacked once.
  private static Path unpacked() throws IOException {
    var place = scratch.resolve("a place");
    if (Files.notExists(place)) {
      var archive = made("lumeofs-linux-*.tar.gz");
      assertThat(Files.isSameFile(archive, made("lumeo-*.tar.gz"))).isTrue();
      ExternalTool.named("tar")
          .run("-xf", archive, "-C", Files.createDirectory(place))
          .expectSuccess();
    }
    return find(place, "*");
  }

  private static Path find(Path dir, String glob) throws IOException {
    try (var files = Files.newDirectoryStream(dir, glob)) {
      return files.iterator().next();
    }
  }

  @Test
  void theArchiveRunsWhereItIsUnpackedWithAJavaOfItsOwn() throws IOException {
    var home = unpacked();
    var bare =
        ExternalTool.of(
            List.of("env", "-i", "PATH=/usr/bin:/bin", home.resolve("bin/lumeo").toString()));
    assertThat(bare.run("--version").expectSuccess().stdout()).startsWith("lumeo ");
    serves(bare, scratch.resolve("served by the archive"));
    assertThat(home.resolve("native/rocksdb").toFile().list()).hasSize(1);
    assertThat(home.resolve("native/tls").toFile().list()).hasSize(1);
    assertThat(Files.size(find(home.resolve("lib"), "rocksdbjni-*.jar"))).isLessThan(2 << 20);
    loadsRocksDb(bare, home.resolve("master.yaml"), home.resolve("master.yaml").toString());
  }

  @Test
  void theSbomAndTheNoticesCoverEveryLibrary() throws IOException {
    var home = unpacked();
    var query =
        """
        .metadata.component, .components[]
        | [.name, .version, (.purl // "" | capture("classifier=(?<it>[^&]+)").it)] | join("-")
        """;
    var components =
        ExternalTool.named("jq")
            .run("-r", query, home.resolve("share/doc/sbom.cdx.json"))
            .expectSuccess()
            .stdout()
            .lines()
            .toList();
    try (var jars = Files.list(home.resolve("lib"))) {
      assertThat(jars.map(jar -> jar.getFileName().toString().replace(".jar", "")))
          .isNotEmpty()
          .isSubsetOf(components);
    }
    assertThat(components)
        .anyMatch(name -> name.startsWith("react-dom-"))
        .anyMatch(name -> name.startsWith("openjdk-25"))
        .noneMatch(name -> name.matches("(junit|vite).*"));
    assertThat(home.resolve("share/doc/THIRD-PARTY-NOTICES.txt"))
        .content(ISO_8859_1)
        .contains(
            "info.picocli:picocli",
            "Apache Ratis",
            "LICENSE.boringssl.txt",
            "Meta Platforms",
            "The LevelDB Authors");
  }

  @Nightly
  @Test
  void theWorkflowsPassActionlint() {
    var actionlint = ExternalTool.of(List.of(FetchedTools.path("actionlint").toString()));
    actionlint.run(ROOT.resolve(".github/workflows/ci.yaml")).expectSuccess();
    actionlint.run(ROOT.resolve(".github/workflows/nightly.yaml")).expectSuccess();
    actionlint.run(ROOT.resolve(".github/workflows/release.yaml")).expectSuccess();
  }

  @Test
  void theRpmHasTheFilesOfTheDebianPackage() throws IOException {
    var bash = ExternalTool.named("bash");
    var deb = "dpkg-deb --fsys-tarfile \"$0\" | tar -t | sed -n 's,^\\.\\(.*[^/]\\)$,\\1,p'";
    var rpm =
        "rpm --query --queryformat '[%{FILEMODES:perms} %{FILENAMES}\\n]' --package \"$0\" | grep -v ^d | cut -c 12-";

    assertThat(bash.run("-c", rpm, made("*.rpm")).expectSuccess().stdout().lines())
        .contains("/usr/bin/lumeo")
        .containsExactlyInAnyOrderElementsOf(
            bash.run("-c", deb, made("*.deb"))
                .expectSuccess()
                .stdout()
                .replace("\n/sbin/", "\n/usr/sbin/")
                .replace("vendor-completions", "site-functions")
                .lines()
                .toList());
    assertThat(made("SHA256SUMS")).content().contains(".deb\n", ".rpm\n");
  }

  /// Debian's rpm has an empty database, so it cannot check the dependencies.
  @Test
  @Nightly
  void theRpmIsInstalledUpgradedAndRemovedUnderSystemd() throws IOException {
    var tree = scratch.resolve("rpm");
    BootedDebian.install(tree, "libstdc++6,passwd,rpm,systemd");
    Files.copy(find(dist(true), "*.rpm"), tree.resolve("lumeo.rpm"));
    script(tree.resolve("usr/sbin/lvm"), LVM);
    try (var debian = BootedDebian.boot(tree)) {
      debian.run("rpm", "--install", "--nodeps", "--force-debian", "/lumeo.rpm");
      debian.run("rpm", "--verify", "--nodeps", "lumeo");
      debian.run("env", Launcher.OPTIONS_VARIABLE + "=-XX:AOTMode=on", "lumeo", "config", "check");
      configure(tree);
      debian.run("install", "--directory", "--owner=lumeo", "--group=lumeo", "/srv/pool");
      debian.run("systemctl", "start", "lumeo-server");
      debian.run("lumeo", "snapshot", "create", "vol0", "first", "--dir", "/srv/pool");
      expectFewRights(debian);

      var before = mainProcess(debian);
      debian.run("rpm", "--reinstall", "--nodeps", "--force-debian", "/lumeo.rpm");
      assertThat(mainProcess(debian)).as("the new program").isNotIn(before, "0");
      expectSnapshot(debian);

      debian.run("rpm", "--erase", "--force-debian", "lumeo");
      assertThat(debian.run("systemctl", "list-units", "--plain")).doesNotContain("lumeo");
    }
    assertThat(tree.resolve("usr/lib/lumeo")).doesNotExist();
    assertThat(tree.resolve("var/lib/lumeo/state.db")).exists();
    ExternalTool.named("thin_check").run(tree.resolve("srv/pool/pool.meta")).expectSuccess();
  }

  /// The JVM rejects an incompatible class cache, which fails this test.
  @Nightly
  @Test
  void theCacheOfTheArchiveFitsWhereItIsUnpacked() throws IOException {
    var home = Files.createDirectory(scratch.resolve("another place"));
    ExternalTool.named("tar")
        .run("-xf", find(dist(true), "lumeo-*.tar.gz"), "--strip-components=1", "-C", home)
        .expectSuccess();
    var lumeo =
        ExternalTool.of(List.of(home.resolve("bin/lumeo").toString()))
            .with(Launcher.OPTIONS_VARIABLE, "-XX:AOTMode=on -Xlog:aot");
    assertThat(lumeo.run("volume", "list", "--help").expectSuccess().stdout())
        .contains("Opened AOT cache " + home.resolve("lumeo-command-own.aot"));
  }

  private static List<Path> modularJars(Path home) throws IOException {
    var modular = new ArrayList<Path>();
    try (var files = Files.newDirectoryStream(home.resolve("lib"))) {
      for (var file : files) {
        try (var jar = new ZipFile(file.toFile())) {
          if (jar.stream().anyMatch(entry -> entry.getName().endsWith("module-info.class"))) {
            modular.add(file);
          }
        }
      }
    }
    return modular;
  }

  private static void serves(ExternalTool lumeo, Path directory) {
    var server = lumeo.start("up", directory, "--nbd", "unix", "--rest", "0");
    try (server) {
      server.await(() -> Files.exists(directory.resolve("server.json")));
      assertThat(lumeo.run("volume", "list", "--dir", directory).expectSuccess().stdout())
          .contains("vol0");
    }
  }

  /// The runtime contains every Java module that a JAR requires.
  @Test
  void runtimeHasJavaModulesRequiredByJars() throws IOException {
    var home = unpacked();
    var has =
        modulesIn(
            ExternalTool.of(List.of(home.resolve("runtime/bin/java").toString()))
                .run("--list-modules")
                .expectSuccess()
                .stdout());
    var needed = new TreeSet<String>();
    for (var jar : modularJars(home)) {
      for (var module : ModuleFinder.of(jar).findAll()) {
        module.descriptor().requires().stream()
            .filter(required -> !required.modifiers().contains(Modifier.STATIC))
            .forEach(required -> needed.addAll(modulesIn(required.name())));
      }
    }
    assertThat(needed).contains("java.base", "java.sql");
    assertThat(has).containsAll(needed);
  }

  private static Set<String> modulesIn(String text) {
    var found = new TreeSet<String>();
    JAVA_MODULE.matcher(text).results().forEach(match -> found.add(match.group()));
    return found;
  }

  /// Installs under systemd, with a relocated pool and a managed host. LVM is a stub that reports
  /// the calling user.
  @Test
  @Nightly
  void thePackageInstallsItsServicesRunAndPoolsAreLeftAlone() throws IOException {
    var tree = scratch.resolve("debian");
    BootedDebian.install(tree, "adduser,libstdc++6,systemd");
    Files.copy(find(dist(true), "*.deb"), tree.resolve("lumeo.deb"));
    script(tree.resolve("usr/sbin/lvm"), LVM);

    try (var debian = BootedDebian.boot(tree)) {
      debian.run("dpkg", "--install", "/lumeo.deb");
      debian.run("lumeo", "config", "check");
      for (var file : SHARED) {
        assertThat(tree.resolve("usr/share/lumeo").resolve(file)).isNotEmptyFile();
      }
      configure(tree);
      debian.run("install", "--directory", "--owner=lumeo", "--group=lumeo", "/srv/pool");

      debian.run("systemctl", "start", "lumeo-server");
      debian.run("lumeo", "snapshot", "create", "vol0", "first", "--dir", "/srv/pool");
      expectFewRights(debian);
      debian.await("grep -q '^Uid:.0' /run/asked");

      debian.run("systemctl", "kill", "--signal=KILL", "lumeo-server");
      debian.await("systemctl show lumeo-server | grep -q ^NRestarts=1");
      debian.run("systemctl", "start", "lumeo-server"); // returns when it is ready again
      expectSnapshot(debian);

      var before = mainProcess(debian);
      debian.run("dpkg", "--install", "/lumeo.deb");
      debian.run("systemctl", "start", "lumeo-server");
      assertThat(mainProcess(debian)).as("the new program").isNotEqualTo(before);
      expectSnapshot(debian);

      debian.run("systemctl", "start", "lumeo-agent"); // instead of the server
      assertThat(debian.run("systemctl", "show", "lumeo-server"))
          .contains("ActiveState=inactive\n", "Result=success\n");
      debian.run("lumeo", "audit", "verify");
      assertThat(debian.run("lumeo", "audit", "list", "--verb", "agent."))
          .as("each ended before the next began")
          .containsPattern("(?s)agent.stop.*agent.start.*agent.stop");

      debian.run("mkdir", "/var/lib/lumeo/reports", "/var/lib/lumeo/plans");
      debian.run("dpkg", "--purge", "lumeo");
      assertThat(debian.run("systemctl", "list-units", "--plain")).doesNotContain("lumeo");
    }
    assertThat(tree.resolve("usr/lib/lumeo")).doesNotExist();
    assertThat(tree.resolve("etc/lumeo")).doesNotExist();
    assertThat(tree.resolve("var/lib/lumeo")).doesNotExist();
    assertThat(tree.resolve("var/lib/lumeo-helper")).doesNotExist();
    ExternalTool.named("thin_check").run(tree.resolve("srv/pool/pool.meta")).expectSuccess();
  }

  /// Files shipped for editors, Prometheus and Grafana.
  private static final List<String> SHARED =
      List.of("lumeo.schema.json", "prometheus/lumeo.rules.yaml", "grafana/lumeo-fleet.json");

  private static final String LVM =
      """
      #!/bin/sh
      grep ^Uid: /proc/self/status >/run/asked
      echo '{"report": []}'
      """;

  private static void script(Path file, String text) throws IOException {
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /// Relocates the pool as the manual describes, and avoids a ten-second wait.
  private static void configure(Path tree) throws IOException {
    Files.writeString(
        tree.resolve("etc/lumeo/lumeo.yaml"),
        """
        state: /var/lib/lumeo
        audit:
          file: /var/log/lumeo/audit.jsonl
        hosts:
          - name: this-host
            kind: lvm
        server:
          pool: {directory: /srv/pool}
        """);
    var more = tree.resolve("etc/systemd/system/lumeo-server.service.d");
    Files.writeString(
        Files.createDirectories(more).resolve("pool.conf"), "[Service]\nRestartSec=0\n");
  }

  private static String mainProcess(BootedDebian debian) {
    return debian.run("systemctl", "show", "--value", "--property=MainPID", "lumeo-server").strip();
  }

  /// The network-facing process is unprivileged and cannot gain privileges.
  private static void expectFewRights(BootedDebian debian) {
    assertThat(debian.run("grep", "", "/proc/" + mainProcess(debian) + "/status"))
        .containsPattern("Uid:\t[1-9]")
        .contains("CapEff:\t0000000000000000\n", "CapBnd:\t0000000000000000\n")
        .contains("NoNewPrivs:\t1\n", "Seccomp:\t2\n");
  }

  private static void expectSnapshot(BootedDebian debian) {
    assertThat(debian.run("lumeo", "snapshot", "list", "--dir", "/srv/pool")).contains("first");
  }

  /// Copying an image verifies every blob against its digest and every layer against the image
  /// configuration.
  @Test
  @Nightly
  void imageIsSelfContainedAndServes() throws IOException {
    var copied = scratch.resolve("copied");
    ExternalTool.named("skopeo")
        .within(TestTimeouts.LONG_JOB)
        .run("--insecure-policy", "copy", "oci-archive:" + made("*.oci.tar"), "dir:" + copied)
        .expectSuccess();
    var root = Files.createDirectory(scratch.resolve("image"));
    var layers =
        ExternalTool.named("jq")
            .run("-r", ".layers[].digest | ltrimstr(\"sha256:\")", copied.resolve("manifest.json"))
            .expectSuccess()
            .stdout()
            .lines()
            .toList();
    assertThat(layers).hasSize(2);
    for (var layer : layers) {
      ExternalTool.named("tar").run("-xzf", copied.resolve(layer), "-C", root).expectSuccess();
    }
    Files.createDirectories(root.resolve("proc"));
    var lumeo = in(root, "10001:10001", "/opt/lumeo/runtime/bin/java", "@/etc/lumeo.options");
    loadsRocksDb(lumeo, root.resolve("tmp/master.yaml"), "/tmp/master.yaml");
    var server = lumeo.start("up", "/data", "--nbd", "unix", "--rest", "0");
    try (server) {
      server.await(() -> Files.exists(root.resolve("data/server.json")));
      assertThat(lumeo.run("volume", "list", "--dir", "/data").expectSuccess().stdout())
          .contains("vol0");
      assertThat(
              lumeo.with("LC_ALL", "C.UTF-8").run("volume", "list", "--dir", "/data/合同").stderr())
          .contains("/data/合同");
    }
  }
}
