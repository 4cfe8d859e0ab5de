package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.BootedDebian;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.NamespaceMachines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Runs the playbook with Debian's Ansible over SSH on three fresh Debian systems with systemd.
/// Needs root.
///
/// The package comes from this build unless `-Dlumeo.package=` specifies one.
@Nightly
@Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own timeout
@Tag("packaging")
class AnsibleSetsUpAClusterIT {
  private static final Path GIVEN = RepositoryPaths.path(Path.of("packaging/ansible"));
  private static final List<String> NAMES = List.of("one", "two", "three");
  private static final String ADMIN = "/var/lib/lumeofs-admin";

  /// The prefix of every token.
  private static final String TOKEN = "lumeofs1-";

  @TempDir Path directory;
  private final List<BootedDebian> debians = new ArrayList<>();
  private NamespaceMachines machines;

  @AfterEach
  void switchOff() {
    try (var _ = machines) {
      debians.forEach(BootedDebian::close);
    }
  }

  @Test
  void onceIsEnoughAndNoTokenIsLeftAnywhere() throws IOException {
    var inventory = bootMachines();
    var first = debians.getFirst();

    var setUp = play(inventory, "-vvv", "--diff").expectSuccess();

    assertThat(first.run("lumeo", "cluster", "status", "--dir", ADMIN))
        .containsPattern("health: +ok")
        .containsPattern("datanode-three +datanode +up .* rack-3")
        .containsPattern("master-three +master +up")
        .containsPattern("gateway-three +gateway +up");
    first.run("lumeo", "volume", "create", "db", "64M", "-O", "thick", "--dir", ADMIN);
    assertThat(setUp.stdout() + setUp.stderr()).contains("Get a token").doesNotContain(TOKEN);
    for (var debian : debians) {
      assertThat(debian.run("journalctl", "--all")).contains("ansible-").doesNotContain(TOKEN);
      var search = "grep -rls %s /etc/lumeofs /var/log /root /tmp; true".formatted(TOKEN);
      assertThat(debian.run("sh", "-c", search)).isEmpty();
    }

    var again = play(inventory).expectSuccess();
    assertThat(again.stdout().lines().filter(line -> line.contains(" changed=")))
        .hasSize(NAMES.size())
        .allMatch(line -> line.contains(" changed=0 "));

    first.run("systemctl", "stop", "lumeofs-gateway", "lumeofs-datanode", "lumeofs-master");
    first.run("rm", "-r", ADMIN, "/var/lib/lumeofs");
    assertThat(play(inventory).expectExit(2).stdout()).contains("belong to a cluster");
    first.run("test", "!", "-e", ADMIN);
  }

  private ExternalTool.Result play(Path inventory, String... options) {
    var command = new ArrayList<>(List.of(ExternalTool.find("ansible-playbook").toString()));
    command.addAll(List.of(options));
    return ExternalTool.of(command)
        .with("LC_ALL", "C.UTF-8")
        .with("ANSIBLE_HOME", directory.resolve("ansible").toString())
        .with("ANSIBLE_PIPELINING", "true")
        .with("ANSIBLE_TIMEOUT", Long.toString(TestTimeouts.HANG.toSeconds()))
        .with("ANSIBLE_PYTHON_INTERPRETER", "/usr/bin/python3")
        .with("ANSIBLE_PRIVATE_KEY_FILE", directory.resolve("key").toString())
        .with("ANSIBLE_HOST_KEY_CHECKING", "false")
        .with("ANSIBLE_SSH_COMMON_ARGS", "-F /dev/null -o UserKnownHostsFile=/dev/null")
        .within(TestTimeouts.LONG_JOB)
        .run("--inventory", inventory, GIVEN.resolve("lumeofs.yaml"));
  }

  /// Boots the machines and returns the example inventory with their addresses.
  private Path bootMachines() throws IOException {
    var inventory =
        Files.readString(GIVEN.resolve("inventory.example.yaml"))
            .replace("lumeo.deb", debianPackage().toString());
    var model = directory.resolve("debian");
    BootedDebian.install(model, "adduser,apt,systemd,dbus,openssh-server,python3-apt,sudo");
    ExternalTool.named("ssh-keygen")
        .run("-q", "-N", "", "-f", directory.resolve("key"))
        .expectSuccess();
    Files.copy(
        directory.resolve("key.pub"),
        Files.createDirectories(model.resolve("root/.ssh")).resolve("authorized_keys"));
    machines = new NamespaceMachines(directory);
    for (var name : NAMES) {
      var machine = machines.add(name);
      var tree = directory.resolve("root-of-" + name);
      ExternalTool.named("cp").run("--archive", model, tree).expectSuccess();
      debians.add(BootedDebian.boot(tree, machine.enter()));
      debians.getLast().run("systemctl", "start", "ssh", "systemd-user-sessions");
      inventory = inventory.replace("192.0.2." + debians.size(), machine.address());
    }
    return Files.writeString(directory.resolve("inventory.yaml"), inventory);
  }

  private Path debianPackage() throws IOException {
    var given = System.getProperty("lumeo.package");
    if (given != null) {
      return Path.of(given).toAbsolutePath();
    }
    var dist = directory.resolve("dist");
    ExternalTool.of(List.of(RepositoryPaths.path(Path.of("packaging/dist")).toString()))
        .with("JAVA_HOME", System.getProperty("java.home"))
        .within(TestTimeouts.LONG_JOB)
        .run(dist)
        .expectSuccess();
    try (var packages = Files.newDirectoryStream(dist, "*.deb")) {
      return packages.iterator().next();
    }
  }
}
