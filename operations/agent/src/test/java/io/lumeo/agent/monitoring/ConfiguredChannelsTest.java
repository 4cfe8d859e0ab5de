package io.lumeo.agent.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfiguredChannelsTest {
  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");

  @TempDir Path directory;
  private final Map<String, String> environment = new HashMap<>();
  private ScriptedCommandRunner programs =
      ScriptedCommandRunner.answering(command -> ScriptedCommandRunner.success(""));

  @Test
  void aWebhookIsSignedWithTheSecretAsItIsNow() throws IOException {
    try (var receiver = RecordingPingServer.open()) {
      environment.put("TOKEN", "t0ken");
      var key = directory.resolve("key");
      var configuration =
          channel(
              "kind: webhook, urlFile: %s, secretFile: %s, token: env:TOKEN, allowPrivate: true"
                  .formatted(secret("url", receiver.address()), key));
      assertThat(test(configuration).reason())
          .as("a missing secret keeps nothing from starting")
          .contains("channel c: cannot read a secret from " + key);
      secret("key", "sesame");
      assertThat(test(configuration).result())
          .isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
      secret("key", "open sesame");
      assertThat(test(configuration).result())
          .isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
      assertThat(receiver.signatures).hasSize(2).doesNotHaveDuplicates();
      assertThat(receiver.authorizations).containsOnly("Bearer t0ken");
      assertThat(receiver.bodies.getFirst()).contains("This is a test of channel c");
    }
  }

  @Test
  void aPrivateAddressMustBeMeant() throws IOException {
    try (var receiver = RecordingPingServer.open()) {
      for (var template : new String[] {"generic", "ntfy", "slack", "discord"}) {
        var configuration =
            channel(
                "kind: webhook, url: '%s', template: %s".formatted(receiver.address(), template));
        assertThat(test(configuration).reason()).contains("allow private addresses");
      }
      assertThat(receiver.paths).isEmpty();
    }
  }

  @Test
  void anAddressThatIsNoneIsNotRepeated() {
    environment.put("URL", "hunter2 hunter2");
    assertThat(test(channel("kind: webhook, url: env:URL")).reason())
        .contains("the configured address is not a valid URL")
        .doesNotContain("hunter2");
  }

  @Test
  void anAlertmanagerGetsItsToken() throws IOException {
    environment.put("TOKEN", "t0ken");
    try (var receiver = RecordingPingServer.open()) {
      var configuration =
          channel("kind: alertmanager, token: env:TOKEN, url: '%s'".formatted(receiver.address()));
      assertThat(test(configuration).result())
          .isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
      assertThat(receiver.paths).containsExactly("/secret/api/v2/alerts");
      var channel = configuration.channels().getFirst();
      assertThat(channel.requiresResend()).isTrue();
      assertThat(channel.retries()).isEqualTo(11);
    }
  }

  @Test
  void mailWithoutPasswordFailsWithReason() {
    for (var security : new String[] {"tls", "starttls"}) {
      var configuration =
          channel(
              "kind: smtp, server: 127.0.0.1, port: 1, security: "
                  + security
                  + ", user: u, passwordFile: /nowhere, from: a@example.com, to: [b@example.com]");
      assertThat(test(configuration).reason()).contains("cannot read a secret from /nowhere");
      assertThat(configuration.channels().getFirst().retries()).isEqualTo(11);
    }
  }

  @Test
  void aProgramGetsTheMessageAndItsEndCounts() {
    var configuration = channel("kind: command, command: [/bin/page, storage]");
    assertThat(test(configuration).result())
        .isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
    assertThat(programs.executed().getFirst().arguments()).containsExactly("/bin/page", "storage");
    programs = ScriptedCommandRunner.answering(command -> ScriptedCommandRunner.failure(4, "busy"));
    assertThat(test(configuration).reason()).contains("exited with status 4: busy");
    programs = ScriptedCommandRunner.answering(ConfiguredChannelsTest::hang);
    assertThat(test(configuration).reason()).contains("cannot run /bin/page: it hangs");
    programs =
        ScriptedCommandRunner.answering(command -> {
          throw new InterruptedException("stop");
        });
    assertThat(test(configuration).reason()).contains("was interrupted");
    assertThat(Thread.interrupted()).isTrue();
  }

  private static CommandResult hang(HostCommand command) throws HostCommandException {
    throw new HostCommandException.TimedOut("it hangs");
  }

  private static Configuration channel(String settings) {
    return ConfigurationFixtures.with("channels: [{name: c, %s}]\n".formatted(settings));
  }

  private NotificationDeliveryAttempt test(Configuration configuration) {
    return OnDemandMonitoring.test(
        configuration.channels().getFirst(), secrets(), programs, () -> NOW);
  }

  private SecretReader secrets() {
    return new SecretReader(name -> Optional.ofNullable(environment.get(name)));
  }

  private Path secret(String name, String text) throws IOException {
    var file = directory.resolve(name);
    Files.writeString(file, text + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    return file;
  }
}
