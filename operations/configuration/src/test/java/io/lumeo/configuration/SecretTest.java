package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.configuration.syntax.SecretMasker;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SecretTest {
  private static final String HIDDEN = "hunter2";

  private final SecretReader secrets =
      new SecretReader(name -> Optional.ofNullable(Map.of("SMTP", HIDDEN, "EMPTY", "").get(name)));

  @TempDir Path directory;

  @Test
  void aSecretShowsNothingOfItself() {
    var secret = Secret.of(HIDDEN);
    assertThat(secret).hasToString("***");
    assertThat(new SecretSource.Written(secret).toString()).doesNotContain(HIDDEN);
    assertThat(secret.reveal()).isEqualTo(HIDDEN);
    assertThat(secret).isEqualTo(Secret.of(HIDDEN)).hasSameHashCodeAs(Secret.of("other"));
    assertThat(secret).isNotEqualTo(Secret.of("other")).isNotEqualTo(HIDDEN);
  }

  @Test
  void aSecretIsReadFromItsFileOrVariable() throws IOException {
    var file = file(HIDDEN + "\nmore\n", "rw-r-----");
    assertThat(secrets.read(new SecretSource.InFile(file)).reveal()).isEqualTo(HIDDEN);
    assertThat(secrets.read(new SecretSource.InEnvironment("SMTP")).reveal()).isEqualTo(HIDDEN);
    assertThat(secrets.read(new SecretSource.Written(Secret.of("x"))).reveal()).isEqualTo("x");
  }

  @Test
  void invalidSecretIsRejectedWithoutLeaking() throws IOException {
    assertRefused(new SecretSource.InEnvironment("NONE"), "variable NONE is not set");
    assertRefused(new SecretSource.InEnvironment("EMPTY"), "variable EMPTY is not set");
    assertRefused(new SecretSource.InFile(directory), "not a file");
    assertRefused(new SecretSource.InFile(file(HIDDEN, "rw-r--r--")), "is world-readable");
    assertRefused(new SecretSource.InFile(file("\n" + HIDDEN, "rw-------")), "is empty");
    assertRefused(new SecretSource.InFile(file("", "rw-------")), "is empty");
    assertRefused(new SecretSource.InFile(file(HIDDEN.repeat(5000), "rw-------")), "too large");
    var latin = directory.resolve("latin");
    Files.write(latin, new byte[] {'h', (byte) 0xE4});
    Files.setPosixFilePermissions(latin, PosixFilePermissions.fromString("rw-------"));
    assertRefused(new SecretSource.InFile(latin), "not UTF-8");
  }

  private void assertRefused(SecretSource source, String why) {
    assertThatThrownBy(() -> secrets.read(source))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(why)
        .hasMessageNotContaining(HIDDEN);
  }

  private Path file(String text, String permissions) throws IOException {
    var file = directory.resolve("secret");
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    return file;
  }

  /// Configurations with misplaced secrets.
  private static final List<String> CARELESS =
      List.of(
          "channels: [{name: a, kind: smtp, server: m, user: u, password: hunter2, from: a@b.c,"
              + " to: [a@b.c]}]",
          "channels: [{name: a, kind: smtp, server: m, user: u, password: 'env:hunter2 !'}]",
          "channels: [{name: a, kind: webhook, url: 'https://u:hunter2@x', secret: hunter2}]",
          "channels: [{name: a, kind: webhook, url: 'ht tps://hunter2'}]",
          "channels: [{name: a, kind: webhook, url: 'https://x/ hunter2'}]",
          "channels: [{name: a, kind: webhook, url: 5, pasword: hunter2}]",
          "channels: [{name: a, kind: webhook, url: 'https://x', secret: [hunter2]}]",
          "channels: [{name: a, kind: alertmanager, url: 'http://x', token: {a: hunter2}}]",
          "channels: [{name: a, kind: alertmanager, url: 'http://x', token: 0x1}]",
          "policies: [{id: a, volumes: [{name: a}], schedule: '@daily', ping: 'hunter2://x'}]");

  @Test
  void errorsOmitSecrets() {
    for (var yaml : CARELESS) {
      assertThat(SampleConfig.errors(yaml)).as(yaml).isNotEmpty();
      assertThat(String.join("\n", SampleConfig.errors(yaml))).as(yaml).doesNotContain(HIDDEN);
    }
  }

  @Test
  void maskingPreservesLines() {
    var yaml =
        """
        # the old password: hunter2
        channels:
          - {name: a, kind: webhook, url: "https://hooks.example.com/hunter2", secret: env:HOOK}
          - name: b
            kind: webhook
            url: https://hooks.example.com/äöü/hunter2
            secretFile: /etc/lumeo/b.secret
          - name: c
            kind: command
            command: [/bin/page, --token-file=/x] # once --token=hunter2
        policies:
          - id: p
            volumes: [{name: a}]
            schedule: '@daily'
            ping: >-
              https://ping.example.com/hunter2
            # see https://anna:hunter2@example.com
        """;
    var shown = ConfigurationDiff.show(List.of(SampleConfig.source(yaml)));
    assertThat(shown).doesNotContain(HIDDEN);
    assertThat(shown)
        .startsWith("# lumeo.yaml\n# the old password: ***\n")
        .contains("url: ***, secret: env:HOOK}")
        .contains("secretFile: /etc/lumeo/b.secret")
        .contains("ping: ***");
    assertThat(SecretMasker.mask(SampleConfig.source(yaml)).lines().count())
        .isEqualTo(yaml.lines().count());
    assertThat(SampleConfig.valid(yaml).toString()).doesNotContain(HIDDEN);
  }

  @Test
  void aFileThatIsNotUnderstoodIsStillShownWithoutSecrets() {
    var broken = "channels: [{password: hunter2, \"api_key\": 'hunter2', token: [\n";
    assertThat(ConfigurationDiff.show(List.of(SampleConfig.source(broken)))).doesNotContain(HIDDEN);
  }

  @Test
  void aChangedSecretIsAChangedLineAndNotSeen() {
    var old =
        SampleConfig.source("channels:\n  - {name: a, kind: webhook, url: 'https://x/hunter2'}\n");
    var now =
        SampleConfig.source("channels:\n  - {name: a, kind: webhook, url: 'https://x/hunter3'}\n");
    assertThat(ConfigurationDiff.between("version 1", List.of(old), "version 2", List.of(now)))
        .isEqualTo(
            """
            --- lumeo.yaml (version 1)
            +++ lumeo.yaml (version 2)
            @@ -1,2 +1,2 @@
             channels:
            -  - {name: a, kind: webhook, url: ***}
            +  - {name: a, kind: webhook, url: ***}
            """);
  }

  /// Each value of the example in turn is replaced by an address with a secret in it.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "https://ann:hunter2@example.com/",
        "https://ann:a b/hunter2@example.com/",
        "ann:hunter2@example.com",
        "htps://example.com/hooks/hunter2"
      })
  @Slow
  void errorsOmitUrlSecrets(String address) throws IOException {
    var example = SampleConfig.example().replaceAll("(?m)(^| +)#.*$", "");
    var values = Pattern.compile("(?m)(?<=\\w: ).+$").matcher(example).results().toList();
    assertThat(values).hasSizeGreaterThan(50);
    for (var value : values) {
      var yaml =
          new StringBuilder(example).replace(value.start(), value.end(), '"' + address + '"');
      assertThat(SampleConfig.errors(yaml.toString())).noneMatch(line -> line.contains(HIDDEN));
    }
  }
}
