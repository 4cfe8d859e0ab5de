package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the support files that the packages install.
class PackagingIT {
  private static final Path UNITS = Path.of(System.getProperty("lumeo.root"), "packaging/systemd");
  private static final Path UNIT = UNITS.resolve("lumeo-agent.service");
  private static final Path SERVER = UNITS.resolve("lumeo-server.service");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "lumeo-agent.service",
        "lumeo-server.service",
        "lumeo-helper.service",
        "lumeo-docker-plugin.service",
        "lumeo-snapshotter.service"
      })
  void systemdUnderstandsTheUnits(String name) throws IOException, InterruptedException {
    var unit = directory.resolve(name);
    // systemd checks for the executable and the user, which are not installed here.
    Files.writeString(
        unit,
        Files.readString(UNITS.resolve(name))
            .replace("/usr/lib/lumeo/bin/lumeo", "/bin/true")
            .replaceAll("(?m)^(User|Group)=lumeo$", "$1=root"));
    var verify =
        new ProcessBuilder("systemd-analyze", "verify", "--man=no", unit.toString())
            .redirectErrorStream(true)
            .start();
    var said = new String(verify.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(verify.waitFor()).as(said).isZero();
    assertThat(said.lines().filter(line -> line.contains(name))).isEmpty();
  }

  /// The shared drop-in is matched by unit name prefix.
  @ParameterizedTest
  @ValueSource(strings = {"master", "datanode", "gateway", "master@", "datanode@", "gateway@"})
  void theUnitsOfAClusterAreUnderstoodAndConfined(String role)
      throws IOException, InterruptedException {
    var name = "lumeofs-%s.service".formatted(role);
    var shared = Path.of("lumeofs-.service.d", "node.conf");
    Files.createDirectory(directory.resolve(shared).getParent());
    Files.copy(UNITS.resolve(shared), directory.resolve(shared));
    var bin = UNITS.resolve("../../bin").toRealPath().toString();
    var text = Files.readString(UNITS.resolve(name)).replace("/usr/lib/lumeo/bin", bin);
    var unit = Files.writeString(directory.resolve(name.replace("@", "@one")), text);

    var verified =
        ExternalTool.named("systemd-analyze").run("verify", "--man=no", unit).expectSuccess();

    assertThat(verified.stderr()).doesNotContain("lumeofs-");
    checkExposure(unit, 16);
  }

  /// Only the plain units are booted by a test.
  @ParameterizedTest
  @ValueSource(strings = {"master", "datanode", "gateway"})
  void aTemplateDiffersFromItsUnitOnlyInTheNameOfTheNode(String role) throws IOException {
    var template = Files.readString(UNITS.resolve("lumeofs-%s@.service".formatted(role)));

    assertThat(UNITS.resolve("lumeofs-%s.service".formatted(role)))
        .hasContent(template.replace(" %i\n", "\n").replace("/%i.yaml", "/" + role + ".yaml"));
  }

  /// The unit keeps only the privileges that LVM and its file systems need. The exposure score must
  /// not exceed 6.2 of 10, of which 0.4 are for the kernel modules that LVM loads.
  @Test
  void agentDropsUnneededPrivileges() throws IOException, InterruptedException {
    checkExposure(UNIT, 62);
  }

  /// Beyond the agent's privileges, it may access the sockets of proxies. See decision 0043.
  @Test
  void helperDropsUnneededPrivileges() throws IOException, InterruptedException {
    checkExposure(UNITS.resolve("lumeo-helper.service"), 63);
  }

  /// The network-facing service needs neither devices nor privileges.
  @Test
  void theServerCanDoNothingButServe() throws IOException, InterruptedException {
    checkExposure(SERVER, 17);
    assertThat(Files.readString(SERVER))
        .contains("lumeo up --config /etc/lumeo/lumeo.yaml")
        .contains("User=lumeo");
  }

  private static void checkExposure(Path unit, int most) throws IOException, InterruptedException {
    var security =
        new ProcessBuilder(
                "systemd-analyze",
                "security",
                "--offline=true",
                "--threshold=" + most,
                "--no-pager",
                unit.toString())
            .redirectErrorStream(true)
            .start();
    var said = new String(security.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(security.waitFor()).as(said).isZero();
    assertThat(said).contains("Overall exposure level for " + unit.getFileName());
  }

  @Test
  void unitRunsExistingCommand() throws IOException {
    assertThat(Files.readString(UNIT))
        .contains("lumeo up --agent-only --config /etc/lumeo/lumeo.yaml")
        .contains("ExecReload=/bin/kill -HUP $MAINPID");
  }

  /// The playbook creates that directory as root, and the nodes' user must not read it.
  @Test
  void theBackupsRunAsRootWithTheAdministratorsDirectoryOfThePlaybook() throws IOException {
    var packaging = UNITS.resolve("..");
    var named =
        Pattern.compile("lumeofs_admin_directory: (\\S+)")
            .matcher(Files.readString(packaging.resolve("ansible/lumeofs.yaml")));
    assertThat(named.find()).isTrue();

    assertThat(Files.readAllLines(packaging.resolve("cron/lumeofs-backup")))
        .contains("LUMEO_DIR=" + named.group(1))
        .filteredOn(line -> line.matches("\\d.*"))
        .hasSize(3)
        .allMatch(job -> job.split(" ", -1)[5].equals("root"));
    for (var script : List.of("backup_metadata.sh", "backup_data.sh")) {
      assertThat(packaging.resolve("scripts").resolve(script))
          .content()
          .contains("${LUMEO_DIR:-%s}".formatted(named.group(1)));
    }
  }

  @Test
  void aBuildIsImmutableAndStaysWhileItIsInUse() throws IOException, InterruptedException {
    Files.createDirectory(directory.resolve("native"));
    var jar = Files.writeString(directory.resolve("server.jar"), "first");
    var first = assemble(jar, Files.createFile(directory.resolve("dropped.jar")));
    var cache = Files.createFile(first.resolve("server.aot"));
    assertThat(assemble(jar, directory.resolve("dropped.jar"))).isEqualTo(first);
    assertThat(cache).exists();

    var server = new ProcessBuilder("flock", "--shared", first + "/lib", "-c", "echo; cat").start();
    assertThat(server.getInputStream().read()).isEqualTo('\n');
    var second = assemble(Files.writeString(jar, "second"));
    assertThat(first.resolve("lib/server.jar")).hasContent("first");
    assertThat(second.resolve("lib/server.jar")).hasContent("second");
    assertThat(second.resolve("lib").toFile().list()).containsExactly("server.jar");

    server.getOutputStream().close();
    assertThat(server.waitFor()).isZero();
    assemble(jar);
    assertThat(directory.resolve("builds").toFile().listFiles()).containsExactly(second.toFile());
  }

  /// Returns the directory of the build.
  private Path assemble(Path... jars) throws IOException, InterruptedException {
    var script = Path.of(System.getProperty("lumeo.root"), "app/server/assemble");
    var classPath = Stream.of(jars).map(Path::toString).collect(Collectors.joining(":"));
    var process =
        new ProcessBuilder(script.toString(), directory.toString(), "jdk", classPath).start();
    assertThat(process.waitFor()).isZero();
    return directory.resolve("current").toRealPath();
  }
}
