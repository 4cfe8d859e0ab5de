package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the commands that edit and check channels, growth rules and retention.
class SettingCommandsTest {
  @TempDir Path directory;
  private HostFixture lumeo;

  @BeforeEach
  void createPool() throws IOException {
    lumeo = new HostFixture(directory, HostFixture.example());
    lumeo.ok("pool create --data-size 32M --dir " + directory.resolve("demo"));
    configure("");
    lumeo.ok("volume create demo:v 8M");
  }

  private void configure(String more) throws IOException {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %s/state
        audit: {file: %<s/audit.jsonl}
        hosts: [{name: here, kind: lvm}, {name: demo, kind: pool, directory: %<s/demo}]
        """
                .formatted(directory)
            + more);
  }

  @Test
  void channelsReceiveAllAlertsUnlessRoutesSayOtherwise() throws IOException {
    var channels = "channels: [{name: a, kind: command, command: [/bin/true]}]\n";
    configure(channels);
    assertThat(lumeo.ok("channel list")).contains("all alerts");

    configure(channels + "alerts: {channels: []}\n");
    assertThat(lumeo.run("alerts", "test").out()).contains("no alerts").doesNotContain("delivered");

    assertThat(edit("channel add b --webhook https://example.com/key --skip-test"))
        .contains("receives all alerts");
    edit("channel add c --smtp mail --from a@example.com --to b@example.com --skip-test");
    lumeo.ok("channel remove b");
    assertThat(directory.resolve("lumeo.yaml")).content().contains("channels: [c]");
  }

  @Test
  void aGrowthRuleIsSetChangedAndRemoved() {
    assertThat(lumeo.ok("volume list here:")).contains("FS USE", "MOUNTED ON", " /mail");
    assertThat(edit("volume set here:vg/mail --auto-extend-step 300MB --auto-extend-max 900Gi"))
        .contains("by 300M", "80 %", "up to 900 GiB");
    assertThat(edit("volume set here:vg/mail --auto-extend-at 70")).contains("by 300M", "70 %");
    assertThat(lumeo.ok("auto-extend explain")).contains("vg/mail");
    lumeo.fails(2, "larger maximum", "volume set here:vg/mail --auto-extend-max 1M");
    lumeo.fails(4, "is not mounted", "volume set demo:v --auto-extend");

    lumeo.fails(2, "needs a unit", "volume set here:vg/mail --auto-extend-step 20");
    lumeo.fails(2, "set them separately", "volume set here:vg/mail --auto-extend quota=1G");
    lumeo.fails(2, "cannot be combined", "volume set here:vg/mail --auto-extend --no-auto-extend");
    lumeo.ok("volume set mail --no-auto-extend");
    assertThat(directory.resolve("conf.d/growth.yaml")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          growth: [{name: h, host: demo, volume: v}]                         | 0 | is not mounted
          growth: [{name: h, host: demo, volume: typo}]                      | 0 | matches nothing
          growth: [{name: h, host: demo, store: v}]                          | 2 | no classic snapshots
          growth: [{name: h, host: demo, pool: pool, spareDevices: [/dev/x]}] | 2 | not in a volume group
          growth: [{name: h, host: here, pool: vg}]                          | 2 | cannot be extended
          trim: [{name: t, volumes: [{host: demo}], schedule: 0 1 * * *}]    | 2 | ignores discards
          """)
  void ineffectiveSettingsAreReported(String setting, int exitCode, String reason)
      throws IOException {
    lumeo.ok("pool set demo: discard=ignore");
    configure(setting);

    var check = lumeo.run("config", "check");

    assertThat(check.err()).contains(reason);
    assertThat(check.exitCode()).isEqualTo(exitCode);
    assertThat(lumeo.run("doctor", setting.contains("demo") ? "demo" : "here").out())
        .contains(reason);
  }

  @Test
  void checkShowsDefaultRetention() throws IOException {
    configure(
        "policies: [{id: p, volumes: [{name: v}], schedule: '@hourly', retention: {hourly: 24}}]");

    assertThat(lumeo.ok("config check"))
        .contains("2 systems, 1 policy,", "24 hourly, 7 daily, 4 weekly, 12 monthly");
  }

  @Test
  void snapshotsOfADeletedVolumeExpire() {
    assertThat(lumeo.ok("policy add demo:v --hourly --expire-deleted 30d"))
        .contains("the last 24", "30 d");
    lumeo.ok("policy run v");
    lumeo.now = lumeo.now.plus(Duration.ofDays(8000));
    assertThat(lumeo.ok("policy explain")).doesNotContain("was deleted");

    lumeo.ok("volume delete demo:v --now --yes");

    assertThat(lumeo.ok("policy explain")).contains("its volume was deleted");
  }

  private String edit(String line) {
    var outcome = lumeo.run(line.split(" ", -1));
    assertThat(outcome.err()).contains("no server or agent is running");
    assertThat(outcome.exitCode()).isZero();
    return outcome.out();
  }
}
