package io.lumeo.compatibility.replica;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.server.InProcessCli;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.TestTimeouts;
import io.lumeo.testing.rig.Launcher;
import io.lumeo.testing.rig.NamespaceMachines;
import io.lumeo.testing.rig.NamespaceMachines.Machine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two machines replicate over real SSH, on a link with 50 ms of delay that loses packets. Needs
/// root.
@Tag("service")
@Tag("copies")
@Tag("commands")
class ReplicationOverSshIT {
  private static final int MIB = 1 << 20;
  private static final int VOLUME_BYTES = 48 * MIB;
  private static final String NAS = "198.19.0.2";

  @TempDir Path directory;
  private final Deque<ExternalTool.Background> running = new ArrayDeque<>();
  private NamespaceMachines machines;
  private Machine office;
  private Machine nas;
  private ExternalTool.Background sshd;
  private Path site;

  @BeforeEach
  void connectTwoMachines() {
    site = directory.resolve("site");
    machines = new NamespaceMachines(directory);
    office = machines.add("office");
    nas = machines.add("nas");
    var ready = directory.resolve("link");
    var link =
        rig(List.of(), "distant-link")
            .start(office.namespaceFile(), nas.namespaceFile(), ready, "--loss", 0.0005);
    running.push(link);
    link.await(() -> Files.exists(ready));
    startSshd();
    run(office, "pool", "create", "--data-size", "1G");
    run(nas, "pool", "create", "--data-size", "1G");
  }

  @AfterEach
  void removeThem() {
    try (var _ = machines) {
      running.forEach(ExternalTool.Background::close);
    }
  }

  @Test
  void aCopySurvivesAPowerFailureOfEitherSide() throws IOException {
    var data = new byte[VOLUME_BYTES];
    new Random(1).nextBytes(data);
    var image = Files.write(directory.resolve("image"), data);
    run(office, "volume", "import", "docs", image, "--format", "raw");
    run(office, "snapshot", "create", "docs", "monday");
    // The limit keeps the copy running for as long as a busy test needs to interrupt it.
    Object[] copy = {"snapshot", "copy", "docs@monday", allowOffice(), "--bandwidth", "3M"};

    var first = start(office, copy);
    first.await(() -> receivedBytes() > 8 * MIB);
    sshd.close();
    nas.cutPower();
    startSshd();
    long beforeRestart = receivedBytes();
    first.await(() -> receivedBytes() > beforeRestart + 20 * MIB);
    assertThat(first.output()).contains("trying to resume");

    first.close();
    office.cutPower();
    long beforeRepeat = receivedBytes();
    lumeo(office).run(copy).expectSuccess();
    assertThat(receivedBytes() - beforeRepeat).isLessThan(VOLUME_BYTES - 8 * MIB);

    var arrived = directory.resolve("arrived");
    run(nas, "volume", "export", "docs@monday", arrived, "--format", "raw");
    assertThat(Files.mismatch(arrived, image)).isEqualTo(-1);
  }

  @Test
  void serversReplicateAnEncryptedVolumeByPolicy() throws IOException {
    var key = Files.writeString(directory.resolve("key"), "ab".repeat(32));
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
    run(office, "volume", "create", "docs", "8M", "--encrypt", "--key-file", key);
    run(office, "policy", "add", "docs", "--schedule", "0 0 1 1 *");
    run(office, "policy", "run", "docs");
    var target = allowOffice();
    lumeo(office).run("replica", "add", "docs", target, "--name", "nas").expectSuccess();

    try (var _ = LumeoUpProcess.in(pool(nas), lumeo(nas));
        var _ = LumeoUpProcess.in(pool(office), lumeo(office))) {
      sshd.await(() -> auditLog(nas).contains("copy.complete"));
      assertThat(lumeo(office).run("snapshot", "delete", "nas:docs@latest", "--yes").exit())
          .isNotZero();
      assertThat(lumeo(nas).run("audit", "list").stdout()).contains("sender office over SSH");
    }
    run(nas, "replica", "promote", "docs");
    assertThat(run(nas, "volume", "list")).contains("encrypted");
    var arrived = directory.resolve("arrived");
    run(nas, "volume", "export", "docs", arrived, "--format", "raw");
    assertThat(Files.readAllBytes(arrived)).startsWith("LUKS".getBytes(US_ASCII));
  }

  /// Returns the address of the pool for the restricted key.
  private String allowOffice() throws IOException {
    var line =
        lumeo(nas).run("replica", "allow", "office", site.resolve("sender.pub")).expectSuccess();
    Files.writeString(site.resolve("authorized_keys"), line.stdout(), StandardOpenOption.APPEND);
    return NAS + ":" + pool(nas);
  }

  private static String auditLog(Machine machine) {
    try {
      return Files.readString(pool(machine).resolve("state/audit.jsonl"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void startSshd() {
    var ready = site.resolve("sshd.pid");
    sshd = withJava(rig(nas.enter(), "ssh-site")).start(site);
    running.push(sshd);
    sshd.await(() -> sshd.output().contains("Server listening") && Files.exists(ready));
  }

  /// The bytes that have reached the receiver over the link.
  private long receivedBytes() {
    try (var devices = Files.lines(Path.of("/proc/%d/net/dev".formatted(sshd.pid())))) {
      var counters = devices.map(String::strip).filter(line -> line.startsWith("wan:"));
      return Long.parseLong(counters.findFirst().orElseThrow().split("[: ]+", -1)[1]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ExternalTool.Background start(Machine machine, Object... arguments) {
    running.push(lumeo(machine).start(arguments));
    return running.getFirst();
  }

  private ExternalTool lumeo(Machine machine) {
    var command = new ArrayList<>(machine.enter());
    command.add(Launcher.path());
    return withJava(ExternalTool.of(command))
        .within(TestTimeouts.LONG_JOB)
        .with("PATH", site.resolve("bin") + ":" + System.getenv("PATH"))
        .with("LUMEO_DIR", pool(machine).toString());
  }

  private static ExternalTool withJava(ExternalTool tool) {
    return tool.with("JAVA_HOME", System.getProperty("java.home"))
        .with(Launcher.OPTIONS_VARIABLE, Launcher.SHORT_LIVED);
  }

  private static ExternalTool rig(List<String> prefix, String script) {
    var command = new ArrayList<>(prefix);
    command.add(RepositoryPaths.path(Path.of("quality/rig", script)).toString());
    return ExternalTool.of(command);
  }

  /// Runs a command that needs no network, in this process.
  private static String run(Machine machine, Object... arguments) {
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--dir", pool(machine)));
    return InProcessCli.run(all.toArray()).expectSuccess().stdout();
  }

  private static Path pool(Machine machine) {
    return machine.disk().resolve("pool");
  }
}
