package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.lvm.SimulatedHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the commands that create, pause, modify and remove a policy.
class PolicyEditingTest {
  @TempDir Path directory;

  private final SimulatedHost host = HostFixture.example();
  private HostFixture lumeo;
  private Path pool;

  @BeforeEach
  void make() {
    lumeo = new HostFixture(directory, host);
    pool = directory.resolve("demo");
    lumeo.ok("pool create --data-size 32M --dir " + pool);
    lumeo.ok("volume create photos 8M --dir " + pool);
    lumeo.environment.put("LUMEO_DIR", pool.toString());
  }

  @Test
  void aPolicyIsAddedPausedChangedAndRemoved() throws IOException {
    lumeo.fails(3, "did you mean photos?", "policy add photo --hourly");
    lumeo.ok("policy add photos --hourly --keep 24 --dry-run");
    assertThat(pool.resolve("lumeo.yaml")).doesNotExist();

    assertThat(lumeo.ok("policy add photos --hourly --keep 24"))
        .startsWith("policy 'photos' takes snapshots hourly and keeps the last 24");
    var main = Files.readString(pool.resolve("lumeo.yaml"));
    lumeo.fails(4, "already has the same volumes and schedule", "policy add photos --hourly");
    lumeo.ok("policy run photos");
    lumeo.ok("policy pause photos");
    assertThat(lumeo.ok("policy list")).containsPattern("photos .* paused");
    assertThat(lumeo.ok("policy set photos --keep 9"))
        .contains("is changed and stays paused", "the last 9");
    lumeo.ok("policy resume photos");
    assertThat(lumeo.ok("policy set photos --daily --keep 7")).contains("daily", "the last 7");
    lumeo.fails(2, "schedule", "policy set photos --schedule often");
    lumeo.fails(
        2,
        "remain until you delete them with 'lumeo snapshot prune photos'",
        "policy remove photos");
    lumeo.ok("policy remove photos --yes");

    assertThat(lumeo.ok("policy list")).doesNotContain("photos");
    assertThat(lumeo.ok("snapshot list --dir " + pool)).contains("photos-");
    assertThat(lumeo.ok("config history"))
        .contains("add policy 'photos'", "pause policy", "change policy", "remove policy");
    assertThat(pool.resolve("lumeo.yaml")).hasContent(main);
  }

  @Test
  void aPolicyTakesATimeOfDayAndNoAmbiguousAge() {
    lumeo.fails(2, "write 6min for minutes", "policy add photos --daily --expire-deleted 6m");

    assertThat(
            lumeo.ok("policy add photos --schedule 02:30 --zone Asia/Tokyo --expire-deleted 6mo"))
        .containsPattern("the next at [-0-9]{10} 02:30 \\(Asia/Tokyo\\)");
  }

  @Test
  void renameExplainsHowToKeepVolumeInPolicy() {
    lumeo.ok("volume create mail 8M");
    lumeo.ok("policy add photos mail db-* --hourly");
    lumeo.ok("policy add p* --daily --name pattern");

    var said = lumeo.ok("volume rename photos pics --keep-references");
    assertThat(said).contains("warning: policy 'photos' ").doesNotContain("pattern");

    lumeo.environment.remove("LUMEO_DIR");
    lumeo.ok(said.substring(said.indexOf("policy set")).strip().replace("'", ""));
    assertThat(pool.resolve("conf.d/policies.yaml"))
        .content()
        .containsSubsequence("name: pics", "name: mail", "db-*")
        .doesNotContain("name: photos");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "volumes: [{host: here, pool: vg, name: home}, {host: here, name: 'm*', tags: [x]}]",
        "volumes: [{host: here, pool: vg, name: home}, {name: 'm*'}]",
        "volumes: [{host: here, pool: vg, name: home}, {host: here, pool: vg, name: gone}]",
        "volumes: [{host: here}], except: [{name: house}]"
      })
  void aRenameOffersNoCommandThatWouldFailOrChangeMore(String selection) throws IOException {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %s/state
        audit: {file: %<s/audit.jsonl}
        hosts: [{name: here, kind: lvm}]
        policies: [{id: mine, schedule: '@daily', %s}]
        """
            .formatted(directory, selection));

    var said = lumeo.ok("volume rename here:vg/home house --keep-references");

    assertThat(said).contains("warning: policy 'mine' ").doesNotContain("policy set");
    lumeo.ok(said.substring(said.indexOf("policy show")).strip());
  }

  @Test
  void aNewPolicyDoesNotTakeOverTheSnapshotsOfARemovedOne() {
    lumeo.ok("policy add photos --hourly");
    lumeo.ok("policy run photos");
    lumeo.ok("policy remove photos --yes");

    lumeo.fails(4, "snapshots of the removed policy", "policy add photos --hourly --name photos");
    assertThat(lumeo.ok("policy add photos --hourly --keep 1")).startsWith("policy 'photos-2' ");
  }

  @Test
  void anAddressLeadsToTheConfigurationOfItsSystem() throws IOException {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        "state: %s/state\nhosts: [{name: here, kind: lvm}]\n".formatted(directory));

    lumeo.fails(2, "different configurations", "policy add photos local:home --daily");
    lumeo.ok("policy add local:home here:vg/mail --daily");

    assertThat(directory.resolve("conf.d/policies.yaml"))
        .content()
        .contains("[{host: here, pool: vg, name: home}, {host: here, pool: vg, name: mail}]");
  }

  @Test
  void classicSnapshotsStateTheirCostAndWhatCannotRunIsRefused() throws IOException {
    lumeo.environment.remove("LUMEO_DIR");
    var file = directory.resolve("lumeo.yaml");
    var main =
        "state: %1$s/state\naudit: {file: %1$s/audit.jsonl}\nhosts: [{name: here, kind: lvm}]\n"
            .formatted(directory);
    Files.writeString(file, main);

    lumeo.fails(2, "raise snapshot.perOrigin (--per-origin)", "policy add vg/data --hourly");
    var added = lumeo.run("policy", "add", "vg/data", "--daily");
    assertThat(added.out()).contains("keeps the last 7");
    assertThat(added.err()).contains("up to 8 writes");
    lumeo.fails(2, "--on-origin-growth", "volume set vg/data --auto-extend");
    var changed =
        lumeo.run(
            "policy set data --on-origin-growth delete --keep 9 --per-origin 9".split(" ", -1));
    assertThat(changed.err()).contains("up to 10 writes");
    assertThat(lumeo.run("volume", "set", "vg/data", "--auto-extend").exitCode()).isZero();
    assertThat(lumeo.planned("snapshot create vg/logs@manual"))
        .anyMatch(line -> line.contains("-l 51"));

    Files.writeString(
        file, main + "policies: [{id: logs, volumes: [{name: logs}], schedule: '@daily'}]\n");
    lumeo.fails(2, "7 daily, 4 weekly, 12 monthly", "config check");
    lumeo.fails(2, "snapshot.perOrigin is 7", "config apply");
    lumeo.ok("policy pause logs");
    lumeo.fails(2, "snapshot.perOrigin is 7", "policy resume logs");
  }

  @Test
  void spaceRefusalNamesAStoreThatFitsAndApplyRefusesOnlyNewObstacles() throws IOException {
    lumeo.environment.remove("LUMEO_DIR");
    var file = directory.resolve("lumeo.yaml");
    var main =
        "state: %1$s/state\naudit: {file: %1$s/audit.jsonl}\nhosts: [{name: here, kind: lvm}]\n"
            .formatted(directory);
    Files.writeString(file, main);
    var add = "policy add vg/data --daily --keep 60 --per-origin 64 --store ";
    var refusal = lumeo.run((add + "100%").split(" ", -1)).err();
    var named = Pattern.compile("--store (\\d+)% fits").matcher(refusal);
    assertThat(named.find()).as(refusal).isTrue();
    var percent = Integer.parseInt(named.group(1));
    lumeo.fails(2, named.group(), add + (percent + 1) + "%");
    assertThat(lumeo.run((add + percent + "%").split(" ", -1)).exitCode()).isZero();

    host.thick("large", 100);
    Files.writeString(file, main + "trash: {thin: 2d}\n");
    lumeo.fails(2, "more in volume group vg", "config check");
    var applied = lumeo.run("config", "apply");
    assertThat(applied.exitCode()).isZero();
    assertThat(applied.err()).contains("more in volume group vg");

    // The shortage may shrink, although its message changes, but not grow.
    assertThat(lumeo.run("policy", "set", "data", "--keep", "59").exitCode()).isZero();
    lumeo.fails(2, "more in volume group vg", "policy set data --keep 60");
    Files.writeString(
        file,
        main
            + "policies: [{id: logs, volumes: [{name: logs}], schedule: '@daily', retention: {daily: 2, weekly: 0, monthly: 0}}]\n");
    lumeo.fails(2, "more in volume group vg", "config apply");
  }

  @Test
  void aFileThatTheEditHasNotSeenIsNotRemoved() throws IOException {
    var other = Files.createDirectory(pool.resolve("conf.d")).resolve("other.yaml");
    Files.writeString(other, "policies: [{id: all, volumes: [{name: x}], schedule: '@daily'}]\n");

    assertThat(lumeo.run("policy", "add", "photos", "--hourly").err()).contains("try again");
    lumeo.ok("policy add photos --hourly");

    assertThat(other).exists();
  }

  @Test
  void backupRetentionChangesOnlyTheGivenRulesOfTheGivenRepositories() {
    lumeo.now = Instant.now(); // the pool dates its snapshots by the real clock

    lumeo.environment.put("RESTIC_PASSWORD", "secret");
    init("usb " + directory.resolve("usb"));
    init("nas " + directory.resolve("nas"));
    lumeo.fails(2, "the policy makes none", "policy add photos --daily --keep-daily 14");
    lumeo.ok("policy add photos --daily --backup usb --backup nas");
    assertThat(lumeo.ok("policy set photos --keep-daily 14"))
        .contains("with 'lumeo policy set photos --keep-weekly 0 --keep-monthly 0");
    lumeo.fails(4, "'lumeo policy set photos --stop-backup usb", "backup repository remove usb");

    assertThat(lumeo.ok("policy set photos --backup nas --keep-weekly 0 --keep-yearly 3"))
        .contains(
            "keeps the last 7",
            "usb, which keeps 14 daily, 4 weekly, 12 monthly, never",
            "nas, which keeps 14 daily, 12 monthly, 3 yearly");
    lumeo.ok("policy run photos");
    lumeo.fails(2, "may delete some", "policy set photos --keep-daily 1");
    assertThat(lumeo.ok("policy list")).containsPattern("done +20\\d\\d-");
    assertThat(lumeo.ok("audit list"))
        .contains("backup.create")
        .doesNotContain("begin.", "volume.tag", "volume.mark");
    assertThat(lumeo.ok("audit list --all")).contains("begin.volume.mark");
    assertThat(lumeo.ok("policy pause photos")).contains("makes no backups");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--keep-daily 7 | 7 daily, never fewer than 2",
        "--keep-weekly 2 --keep-yearly 3 | 2 weekly, 3 yearly, never fewer than 2",
        "--keep-last 1 | the last 1, never fewer than 1"
      })
  void newBackupsKeepOnlyTheGivenRulesAsInRestic(String options, String rules) {
    lumeo.environment.put("RESTIC_PASSWORD", "secret");
    init("usb " + directory.resolve("usb"));
    assertThat(lumeo.ok("policy add photos --daily --backup usb " + options))
        .contains("usb, which keeps " + rules);
  }

  @Test
  void initCreatesOrConnectsButNamesNoMissingRepository() throws IOException {
    var disk = directory.resolve("disk");
    lumeo.environment.put("RESTIC_PASSWORD", "secret");
    assertThat(lumeo.run("backup", "init", "--dry-run", disk.toString()).out())
        .startsWith("would initialize");
    assertThat(disk).doesNotExist();
    init(disk.toString());
    init(disk.toString());
    init("--upload-limit 1M usb --reason test " + disk);
    assertThat(lumeo.ok("backup repository list")).containsPattern("usb .* 0 B +[\\d.]+ .iB");

    Files.move(disk, directory.resolve("unmounted"));
    assertThat(lumeo.run("backup", "repository", "list").out()).contains("unavailable");
    lumeo.fails(3, "check that its disk is mounted", "backup init again " + disk);
    assertThat(lumeo.run("backup", "init", disk.toString()).err()).contains("not mounted", "--yes");
    assertThat(disk).doesNotExist();

    init(directory.resolve("other").toString());
    Files.move(directory.resolve("other"), disk);
    lumeo.fails(4, "not the repository that earlier backups went to", "backup init " + disk);
  }

  private void init(String arguments) {
    var outcome = lumeo.run(("backup init " + arguments).split(" "));
    assertThat(outcome.exitCode()).as(outcome.err()).isZero();
  }
}
