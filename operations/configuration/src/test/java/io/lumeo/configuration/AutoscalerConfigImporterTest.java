package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.settings.Glob;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.policies.SizeOrPercent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AutoscalerConfigImporterTest {
  private static final String YAML =
      """
      volumes:
        - lv_path: /dev/vg0/home
          mount_point: /home
          threshold_percent: 80
          increment_gb: 5
          interval_seconds: 60
        - lv_path: /dev/mapper/vg--data-var--log
          mount_point: /var/log
          threshold_percent: 75.5
          increment_gb: 0.5
          interval_seconds: 30
          smtp_password: hunter2
      webhook: https://x/hunter2
      """;

  @Test
  void producesValidConfiguration() {
    var imported = AutoscalerConfigImporter.convert(new ConfigSourceFile("targets.yaml", YAML));
    assertThat(imported.errors()).isEmpty();
    assertThat(imported.yaml())
        .isEqualTo(
            """
            # Converted from targets.yaml.
            # Review it and validate it with `check-config`. Growth rules also support a
            # maximum, a reserve and a lead time, which the old format lacks.
            # Not imported: webhook.

            hosts:
              - name: this-host
                kind: lvm

            growth:
              - name: rule-1-home
                host: this-host
                volume: 'vg0/home'
                mountPoint: '/home'
                threshold: 80%
                step: 5GiB
              - name: rule-2-var-log
                host: this-host
                volume: 'vg-data/var-log'
                mountPoint: '/var/log'
                threshold: 75%
                step: 512MiB
                # Not imported: smtp_password.

            # The shortest interval_seconds of the old file.
            monitors:
              pollInterval: 30s
              maxPollInterval: 60s
            """);
    var read = SampleConfig.valid(imported.yaml());
    assertThat(read.growth().get(1).target())
        .isEqualTo(
            new GrowthSettings.VolumeTarget(
                new Glob("vg-data/var-log"),
                GrowthSettings.FileSystemAction.GROW,
                Optional.of(Path.of("/var/log"))));
    assertThat(read.growth().getFirst().step()).isEqualTo(new SizeOrPercent.Bytes(5L << 30));
    assertThat(read.monitors().pollInterval()).isEqualTo(Duration.ofSeconds(30));
  }

  @Test
  void everyFormOfTheFileIsTheSame() {
    var entry =
        "{\"lv_path\": \"/dev/vg0/home\", \"mount_point\": \"/home\", \"threshold_percent\": \"90\","
            + " \"increment_gb\": 2}";
    for (var form :
        List.of(
            "[%s]",
            "{\"filesystems\": [%s]}", "{\"targets\": {\"home\": %s}}", "{\"home\": %s}", "%s")) {
      var imported =
          AutoscalerConfigImporter.convert(new ConfigSourceFile("a.json", form.formatted(entry)));
      assertThat(imported.errors()).as(form).isEmpty();
      var rule = SampleConfig.valid(imported.yaml()).growth().getFirst();
      assertThat(rule.thresholdPercent()).as(form).isEqualTo(90);
      assertThat(rule.target().glob()).isEqualTo(new Glob("vg0/home"));
    }
    assertThat(
            SampleConfig.valid(
                    AutoscalerConfigImporter.convert(
                            new ConfigSourceFile(
                                "a", "interval_seconds: 99999\nv: [{lv_path: vg/a}]"))
                        .yaml())
                .monitors()
                .pollInterval())
        .isEqualTo(Duration.ofHours(1));
  }

  @Test
  void reportsAndSkipsInvalidEntries() {
    var imported =
        AutoscalerConfigImporter.convert(
            new ConfigSourceFile(
                "bad.yaml",
                """
                - lv_path: /dev/sda
                - lv_path: /dev/vg0/../x
                  mount_point: home
                - lv_path: /dev/vg0/a
                  threshold_percent: 120
                  increment_gb: 0
                  interval_seconds: often
                - lv_path: [/dev/vg0/b]
                  mount_point: [/b]
                - lv_path: /dev/vg0/c
                  mount_point:
                - lv_path: /dev/vg0/c
                - nonsense
                """));
    assertThat(imported.errors())
        .extracting(ConfigError::toString)
        .containsExactly(
            "bad.yaml:1:12: lv_path is not of the form /dev/vg0/home",
            "bad.yaml:2:12: lv_path is not of the form /dev/vg0/home",
            "bad.yaml:3:16: mount_point is not an absolute path",
            "bad.yaml:4:3: increment_gb must be greater than 0",
            "bad.yaml:5:22: threshold_percent must be a number from 1 to 99",
            "bad.yaml:7:21: interval_seconds must be a number from 1 to 1000000000",
            "bad.yaml:8:12: lv_path is not of the form /dev/vg0/home",
            "bad.yaml:9:16: mount_point is not a path",
            "bad.yaml:13:3: expected an entry with lv_path but found the text 'nonsense'");
    var read = SampleConfig.valid(imported.yaml());
    assertThat(read.growth()).hasSize(1);
    assertThat(imported.yaml()).contains("# Skipped the duplicate of vg0/c on line 12");
  }

  @Test
  void reportsFileWithoutEntries() {
    var imported =
        AutoscalerConfigImporter.convert(
            new ConfigSourceFile("a.yaml", "a: 1\n'x\u0085y: z': 2\n"));
    assertThat(imported.errors()).singleElement().asString().contains("no entry with an lv_path");
    assertThat(SampleConfig.valid(imported.yaml()).growth()).isEmpty();
    assertThat(AutoscalerConfigImporter.convert(new ConfigSourceFile("a.yaml", "a: [")).errors())
        .isNotEmpty();
  }
}
