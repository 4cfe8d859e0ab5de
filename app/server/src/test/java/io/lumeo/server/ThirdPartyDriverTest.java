package io.lumeo.server;

import static io.lumeo.server.ApiClient.object;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;
import static org.awaitility.Awaitility.await;

import io.lumeo.cli.ExitCode;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.json.Json;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.FakeDriver;
import io.lumeo.testing.InMemoryStorageSystem;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Verifies that a third-party driver, [FakeDriver], works with commands, REST, policies,
/// auto-extend, alerts and reports. Only its `kind` is configured.
@Slow
class ThirdPartyDriverTest {
  /// The test fills a shelf instantly, and the burst alert would temporarily inhibit the expected
  /// alert.
  private static final String NO_BURSTS =
      "alerts: {rules: {pool-filling-fast: {enabled: false}}}\n";

  private static final long MIB = 1 << 20;
  private static final String RACK = "/systems/rack";

  /// Terms specific to the other two drivers, which must not appear in output about this one.
  private static final String FOREIGN =
      "(?i:lvm|\\b(lvs|vgs|nbd)\\b|volume group|thin pool)|Lumeo pool";

  @TempDir Path directory;

  private final SkippingTime time = new SkippingTime(Instant.parse("2026-03-02T10:20:00Z"));
  private @Nullable LumeoServer server;
  private ApiClient api;

  @BeforeEach
  void configure() throws IOException {
    Files.writeString(
        directory.resolve("lumeo.yaml"),
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        metrics: {port: 0}
        hosts:
          - {name: rack, kind: fake}
        """
            .formatted(directory));
  }

  @AfterEach
  void stop() throws IOException {
    if (server != null) {
      api.close();
      server.close();
    }
  }

  @Test
  void theSharedCommandsWorkWithTheAddressesThatListsPrint() {
    assertThat(lumeo("pool list --output wide")).containsPattern("rack:lower +ok +1 GiB .* shelf");
    lumeo("volume create rack:lower/maps 8M");
    var maps = listed("volume list", "maps");
    lumeo("volume resize %s +8M".formatted(maps));
    assertThat(lumeo("volume show " + maps)).contains("16 MiB");
    assertThat(lumeo("volume export " + maps))
        .startsWith("iscsi://rack.example/")
        .contains("protocol='iscsi'", "<host name='rack.example'/>");
    lumeo("snapshot create %s@monday".formatted(maps));
    lumeo("volume clone %s atlas".formatted(listed("snapshot list", "monday")));

    lumeo("snapshot delete " + listed("snapshot list", "monday"));
    assertThat(lumeo("snapshot list")).doesNotContain("monday");
    lumeo("trash restore " + listed("trash list", "monday"));
    lumeo("snapshot delete %s --now --yes".formatted(listed("snapshot list", "monday")));
    lumeo("volume delete " + maps);
    lumeo("trash purge %s --yes".formatted(listed("trash list", "maps")));

    assertThat(rack().contents().volumes())
        .extracting(Volume::name)
        .containsExactly("books", "atlas");
    assertThat(lumeo("pool extend rack:lower --data +512M"))
        .contains("1.5 GiB")
        .doesNotContain("metadata");
    assertThat(lumeo("audit list")).contains("volume.create", "snapshot.create", "snapshot.delete");
  }

  @Test
  void unsupportedOperationIsRejectedInOneLine() {
    lumeo("snapshot create rack:books@monday");
    var before = rack().applied();

    assertThat(refused("volume grant rack:books --client web1"))
        .contains("cannot grant volumes to clients");
    assertThat(refused("snapshot rollback rack:books@monday --yes"))
        .contains("rack does not support roll-back");
    assertThat(refused("volume trim rack:books")).contains("rack does not support trim");
    assertThat(refused("snapshot create rack:books@classic --store 8M"))
        .contains("does not support");
    assertThat(refused("pool extend rack:upper --metadata +8M")).contains("does not support");
    assertThat(refused("volume create rack:maps 8M")).contains("rack:upper", "rack:lower");
    assertThat(refused("volume create rack:upper/%s 8M".formatted("x".repeat(41))))
        .contains("in a shelf has at most 40");
    assertThat(rack().applied()).isEqualTo(before);
  }

  @Test
  void commandSuggestedByDoctorFixesProblem() {
    lumeo("doctor rack");
    fill(950);
    assertThat(run("forecast").output())
        .contains("upper", "lumeo pool extend rack:upper")
        .doesNotContainPattern(FOREIGN);

    var found = run("doctor rack").output();
    assertThat(found).contains("Data of shelf upper on rack").doesNotContainPattern(FOREIGN);
    lumeo(match("lumeo (pool extend .*)", found));

    assertThat(run("doctor rack").output()).doesNotContain("CRITICAL", "Data of shelf");
  }

  @Test
  void snapshotIsCopiedToNativePoolAndBack() {
    lumeo("volume create rack:upper/maps 8M");
    var maps = rack().contents().volume("upper/maps").orElseThrow().uuid();
    rack().overwrite(maps, new VolumeRange(0, MIB));
    lumeo("snapshot create rack:maps@monday");

    lumeo("snapshot copy rack:maps@monday DIR/backup");
    lumeo("snapshot copy %s rack:lower".formatted(listed("snapshot list DIR/backup:", "monday")));

    var copy = rack().contents().volumes().getLast();
    assertThat(rack().contents().nameOf(copy)).startsWith("lower/");
    assertThat(rack().hasSameContent(copy.uuid(), rack(), maps)).isTrue();
  }

  @Test
  void encryptedVolumeNeedsItsKeyAtOnceIfItsClientsBypassLumeo() throws Exception {
    serve("");

    api.refused(
        400,
        "could write plaintext",
        "POST",
        RACK + "/volumes",
        "{\"name\": \"secret\", \"pool\": \"upper\", \"sizeBytes\": 8388608, \"encrypted\": true}");
  }

  @Test
  void doctorReportsEncryptedVolumeWithoutKey() {
    lumeo(
        "volume create rack:lower/claim 8M --tag lumeo.csi.name=claim --tag "
            + VolumeTags.encrypted(2 << 20));
    lumeo("volume create rack:lower/secret 8M --tag " + VolumeTags.encrypted(2 << 20));

    assertThat(run("doctor rack -o json").output()).contains("volume-without-key", "secret");

    lumeo("volume delete rack:lower/secret");
    assertThat(run("doctor rack -o json").output()).doesNotContain("volume-without-key");
  }

  @Test
  void rottenCopyDoesNotBecomeAVolume() throws IOException {
    lumeo("snapshot create rack:books@empty");
    rack().without(StorageCapability.REPAIR_DATA).overwrite(books(), new VolumeRange(0, MIB));
    lumeo("snapshot create rack:books@monday");
    lumeo("snapshot copy rack:books@monday rack:lower --as far");
    lumeo("snapshot copy rack:lower/far DIR/backup"); // records its checksums
    lumeo("volume clone rack:lower/far intact");

    rack().corruptShared(rack().contents().volume("lower/far").orElseThrow().uuid(), 0);

    var restore = run("snapshot restore rack:lower/far --to rotten");
    assertThat(restore.output()).contains("damaged");
    assertThat(restore.exitCode()).isEqualTo(14);
  }

  @Test
  void salvagedVolumeStaysMarkedWhenItMoves() {
    lumeo("volume set rack:books --add-tag " + VolumeTags.SALVAGED);
    lumeo("migration start rack:books rack:lower");
    lumeo("migration finish rack:books");

    assertThat(rack().contents().volume("lower/books").orElseThrow().tags())
        .contains(VolumeTags.SALVAGED);
  }

  @Test
  void aVolumeMovesToAnotherShelf() {
    lumeo("migration start rack:books rack:lower");
    var old = books();
    rack().overwrite(old, new VolumeRange(0, MIB));

    assertThat(lumeo("migration finish rack:books"))
        .contains("is now rack:lower/books, at iscsi://rack.example/", "1 MiB transferred");

    var moved = rack().contents().volume("lower/books").orElseThrow();
    assertThat(rack().hasSameContent(moved.uuid(), rack(), old)).isTrue();
  }

  @Test
  void commandFinishesServerAgentsTransferToDirectory() throws Exception {
    serve("");
    rack().overwrite(books(), new VolumeRange(0, MIB));
    assertThat(lumeo("migration start rack:books DIR/backup")).contains("the agent will transfer");
    eventually(() -> api.list("/migrations").getFirst().get("copiedUpTo") != null);
    rack().overwrite(books(), new VolumeRange(0, 2 * MIB));

    assertThat(run("migration finish rack:books").output())
        .contains("is now %s/backup:books".formatted(directory));

    assertThat(api.list("/policies")).isEmpty();
    assertThat(api.list("/systems")).extracting(one -> one.get("name")).hasSize(2);
    assertThat(lumeo("volume show DIR/backup:books")).contains("2 MiB");
    assertThat(rack().contents().volumes()).hasSize(2); // the old one and its last snapshot
  }

  @Test
  void restMovesAVolumeAndRunsNoCommand() throws Exception {
    serve("");
    var old = books();
    rack().overwrite(old, new VolumeRange(0, MIB));
    var wanted =
        "{\"system\": \"rack\", \"volume\": \"books\", \"to\": \"%s\", \"pool\": \"lower\"%s}";
    var lower = wanted.formatted("rack", "");
    api.refused(
        404,
        "does not exist; configured systems",
        "POST",
        "/migrations",
        wanted.formatted("/tmp/x", ""));
    api.refused(400, "before", "POST", "/migrations", wanted.formatted("rack", ", \"before\": []"));
    var path = "/migrations/" + api.ask("POST", "/migrations", lower).get("id");
    api.refused(422, "finish or cancel that migration first", "POST", "/migrations", lower);
    api.refused(422, "is a migration", "DELETE", path.replace("migrations", "policies"), "");
    eventually(() -> api.ask("GET", path, "").get("copiedUpTo") != null);

    rack().setOpen(old, true);
    api.refused(409, "is in use", "POST", path + "/finish", "{\"command\": [\"/bin/stop\"]}");
    var stopped = finishInTheBackground(path);
    api.send("DELETE", stopped, "");
    await().until(() -> !"running".equals(api.ask("GET", stopped, "").get("state")));
    assertThat(api.ask("GET", stopped, "")).containsEntry("state", "cancelled");
    assertThat(api.ask("GET", path, "")).containsEntry("state", "copying");

    var task = finishInTheBackground(path);
    rack().overwrite(old, new VolumeRange(0, 2 * MIB));
    rack().setOpen(old, false);
    eventually(() -> !"running".equals(api.ask("GET", task, "").get("state")));

    var moved = rack().contents().volume("lower/books").orElseThrow();
    assertThat(api.ask("GET", task, "").get("result"))
        .asInstanceOf(MAP)
        .containsEntry("volume", "rack:lower/books")
        .containsEntry("address", moved.attributes().address());
    assertThat(rack().hasSameContent(moved.uuid(), rack(), old)).isTrue();
    assertThat(api.list("/policies")).isEmpty();
    assertThat(api.list("/audit?verb=migration.finish&result=done&actor=owner")).hasSize(1);
    assertThat(api.list("/audit?verb=hook.stop")).isEmpty();
  }

  @Test
  void thePlanOfARenameNamesThePolicyThatLosesTheVolume() throws Exception {
    serve("");
    var policy = "{\"id\": \"%s\", \"volumes\": [\"rack:upper/%s\"], \"schedule\": \"@yearly\"}";
    api.ask("POST", "/policies", policy.formatted("exact", "books"));
    api.ask("POST", "/policies", policy.formatted("pattern", "b*"));
    api.ask("POST", "/policies", policy.formatted("prefix", "bo*"));

    var books = RACK + "/volumes/books";
    var name = "{\"name\": \"bills\"}";
    var narrow = "{\"name\": \"t\", \"role\": \"operator\", \"scopes\": [\"systems/rack\"]}";
    var bearer = "Bearer " + api.ask("POST", "/tokens", narrow).get("secret");

    assertThat(api.ask("PATCH", books + "?dryRun=true", name, "Authorization", bearer).toString())
        .as("for a token that may not see policies")
        .doesNotContain("prefix");
    for (var query : List.of("?dryRun=true", "")) {
      assertThat(api.ask("PATCH", books + query, name).toString())
          .contains("policy 'prefix' selects volumes by name and will not snapshot 'bills'")
          .doesNotContain("pattern", "exact");
    }
    assertThat(api.ask("GET", "/policies/exact", "").toString()).contains("bills");
  }

  @Test
  void restRehearsesEachStepOfAMigration() throws Exception {
    serve("");
    var wanted =
        "{\"system\": \"rack\", \"volume\": \"books\", \"to\": \"rack\", \"pool\": \"%s\"}";
    var start = "/migrations?dryRun=true";
    api.refused(422, "already in that pool", "POST", start, wanted.formatted("upper"));
    assertThat(api.ask("POST", start, wanted.formatted("lower")))
        .containsEntry("result", "dry-run");
    assertThat(api.list("/policies")).isEmpty();
    assertThat(rack().contents().volumes()).hasSize(1);

    var path = "/migrations/" + api.ask("POST", "/migrations", wanted.formatted("lower")).get("id");
    rack().setOpen(books(), true);
    api.refused(409, "is in use", "POST", path + "/finish?dryRun=true", "");
    for (var step : List.of("/finish?dryRun=true&waitSeconds=3600", "/cancel?dryRun=true")) {
      assertThat(api.ask("POST", path + step, ""))
          .containsEntry("result", "dry-run")
          .containsEntry("reason", "books moves to rack");
    }

    assertThat(api.list("/policies")).singleElement(MAP).containsEntry("enabled", true);
    assertThat(api.list("/audit?verb=migration.finish,migration.cancel")).isEmpty();
  }

  /// Returns the path of a task that waits for the writer.
  private String finishInTheBackground(String migration) throws Exception {
    var finish = migration + "/finish?waitSeconds=3600";
    var task = "/tasks/" + api.ask("POST", finish, "", "Prefer", "respond-async").get("id");
    await().until(() -> "finishing".equals(api.ask("GET", migration, "").get("state")));
    return task;
  }

  @Test
  void restCopiesASnapshotOnlyForAnAdministrator() throws Exception {
    serve("  - {name: own, kind: pool, directory: %s/pool}\n".formatted(directory));
    rack().overwrite(books(), new VolumeRange(0, MIB));
    api.ask(
        "POST",
        RACK + "/snapshots",
        "{\"name\": \"monday\", \"origin\": \"books\", \"readOnly\": true}");
    var copy = RACK + "/snapshots/monday/copy";
    var own = "{\"system\": \"own\"}";

    assertThat(as("operator", copy, own).statusCode()).isEqualTo(403);
    api.refused(
        404, "does not exist; configured systems", "POST", copy, "{\"system\": \"/tmp/backup\"}");
    api.refused(422, "several pools", "POST", copy, "{\"system\": \"rack\"}");
    assertThat(api.ask("POST", copy + "?dryRun=true", own)).containsEntry("result", "dry-run");
    assertThat(api.list("/systems/own/snapshots")).isEmpty();

    var task = "/tasks/" + api.ask("POST", copy, own, "Prefer", "respond-async").get("id");
    await().until(() -> !"running".equals(api.ask("GET", task, "").get("state")));
    assertThat(api.ask("GET", task, "")).containsEntry("state", "done").containsEntry("total", MIB);
    assertThat(Json.at(api.ask("GET", "/systems/own/snapshots/monday", ""), "space", "usedBytes"))
        .isEqualTo(MIB);
    assertThat(api.ask("GET", RACK + "/snapshots/monday", ""))
        .containsEntry("holders", List.of("copy-to-own"));
    assertThat(api.list("/audit?verb=snapshot.copy&result=done&actor=owner")).hasSize(1);

    var compare = RACK + "/snapshots/monday/compare";
    assertThat(as("operator", compare, own).statusCode()).isEqualTo(403);
    assertThat(api.ask("POST", compare, own)).containsEntry("result", "done");
  }

  @Test
  void restGivesAFileOfASnapshotOnlyAsARecordedAttachment() throws Exception {
    serve("");
    api.ask("POST", RACK + "/snapshots", "{\"name\": \"monday\", \"origin\": \"books\"}");
    var download = RACK + "/snapshots/monday/download";
    var page = "{\"path\": \"/www/a\\\";\\r\\n b.html\"}";

    assertThat(as("operator", download, page).statusCode()).isEqualTo(403);
    var response = as("administrator", download, page);
    assertThat(response.body()).isEqualTo("/www/a\";\r\n b.html");
    assertThat(response.headers().map())
        .containsEntry("content-type", List.of("application/octet-stream"))
        .containsEntry("x-content-type-options", List.of("nosniff"))
        .containsEntry(
            "content-disposition", List.of("attachment; filename*=UTF-8''a%22%3B%0D%0A%20b.html"));
    assertThat(api.list("/audit?verb=snapshot.copy-out&result=done"))
        .singleElement()
        .satisfies(line -> assertThat((String) line.get("actor")).startsWith("token:"));
    assertThat(rack().inspections().getLast().downloadTo()).doesNotExist();

    rack()
        .setRaw(
            (String) requireNonNull(api.ask("GET", RACK + "/snapshots/monday", "").get("uuid")));
    api.refused(422, "no known signature", "POST", download, page);
    api.refused(400, "expected a file path", "POST", download, "{\"path\": \"\"}");
  }

  /// Posts with a new token of this role.
  private HttpResponse<String> as(String role, String path, String body) throws Exception {
    var wanted = "{\"name\": \"%s-script\", \"role\": \"%s\"}";
    var secret = api.ask("POST", "/tokens", wanted.formatted(role, role)).get("secret");
    return api.send("POST", path, body, "Authorization", "Bearer " + secret);
  }

  @Test
  void policyFollowsNamingRulesAndRetentionCount() throws Exception {
    lumeo("volume create rack:lower/system-of-the-old-library 8M");
    lumeo("policy add rack:system-of-the-old-library --name often --hourly --keep 2");
    serve("");

    for (int hour = 1; hour <= 4; hour++) {
      int runs = hour;
      time.skip(Duration.ofHours(1));
      eventually(() -> snapshotsTaken() >= runs);
    }
    eventually(() -> api.list(RACK + "/snapshots").size() == 2);

    assertThat(api.list(RACK + "/snapshots"))
        .extracting(snapshot -> (String) snapshot.get("name"))
        .allSatisfy(name -> assertThat(name).startsWith("lum").hasSizeLessThanOrEqualTo(40));
    assertThat(lumeo("snapshot list")).contains("policy often");
  }

  private long snapshotsTaken() {
    return rack().applied().stream()
        .filter(plan -> plan.change() instanceof Change.CreateSnapshot)
        .count();
  }

  @Test
  void restUsesDriverTermsAndRespondsAsForNativePool() throws Exception {
    serve("  - {name: own, kind: pool, directory: %s/pool}\n".formatted(directory));

    assertThat(api.ask("GET", RACK, "")).containsEntry("kind", "fake");
    assertThat(api.list(RACK + "/pools"))
        .hasSize(2)
        .allSatisfy(pool ->
            assertThat(pool)
                .containsEntry("kind", "shelf")
                .containsEntry(
                    "capabilities",
                    List.of("thin-snapshot", "extend-data", "scrub", "repair-data")));
    assertThat(statuses(RACK, "lower"))
        .isEqualTo(statuses("/systems/own", "pool"))
        .filteredOn(status -> status >= 400)
        .containsExactly(409, 404);

    var snapshot = api.ask("GET", RACK + "/snapshots/monday", "");
    assertThat(snapshot.get("capabilities"))
        .asInstanceOf(LIST)
        .contains("clone")
        .doesNotContain("roll-back");
    assertThat((String) api.ask("GET", RACK + "/volumes/maps", "").get("address"))
        .startsWith("iscsi://rack.example/");
    int unsupported = api.send("POST", "/systems/own/volumes/maps/lock", "").statusCode();
    api.refused(unsupported, "rack does not support", "POST", RACK + "/volumes/maps/trim", "");
    api.refused(
        unsupported,
        "rack does not support",
        "POST",
        RACK + "/volumes/maps/rollback",
        "{\"snapshot\": \"monday\"}");
  }

  private List<Integer> statuses(String system, String pool) throws Exception {
    var volume =
        "{\"name\": \"maps\", \"pool\": \"%s\", \"sizeBytes\": %d}".formatted(pool, 8 * MIB);
    return List.of(
        api.send("POST", system + "/volumes", volume).statusCode(),
        api.send("POST", system + "/volumes", volume).statusCode(),
        api.send("GET", system + "/volumes/none", "").statusCode(),
        api.send("PATCH", system + "/volumes/maps", "{\"sizeBytes\": %d}".formatted(16 * MIB))
            .statusCode(),
        api.send("POST", system + "/snapshots", "{\"name\": \"monday\", \"origin\": \"maps\"}")
            .statusCode(),
        api.send("DELETE", system + "/snapshots/monday", "").statusCode(),
        api.send("POST", system + "/trash/monday/restore", "").statusCode(),
        api.send("GET", system + "/snapshots/monday/changes", "").statusCode());
  }

  @Test
  void aGrowthRuleExtendsOnlyTheShelfThatFills() throws Exception {
    serve("growth: [{name: shelves, pool: '*', threshold: 70%, step: 256MiB, maximum: 1280MiB}]\n");
    fill(750);

    eventually(() -> sizeOf("upper") == 1280 * MIB);

    assertThat(sizeOf("lower")).isEqualTo(1024 * MIB);
  }

  @Test
  void anAlertIsReportedAndGoesAwayByItsRemedy() throws Exception {
    serve(NO_BURSTS);
    fill(850);
    var alert = awaitAlert();
    assertThat((String) alert.get("summary")).isEqualTo("Data of shelf upper on rack is 83 % full");
    assertThat(alert.toString()).doesNotContainPattern(FOREIGN);

    var report = api.ask("POST", "/reports", "{}").get("id");
    assertThat(api.send("GET", "/reports/" + report, "").body())
        .contains("shelf", "upper", "lower", "books", "Data of shelf upper on rack")
        .doesNotContainPattern(FOREIGN);

    var remedy = object(((List<?>) alert.get("remedies")).getFirst());
    assertThat(remedy).containsEntry("change", "extend-pool-data");
    assertThat(lumeo("alerts list"))
        .containsPattern("(?m)^Data of shelf upper .*:\n  lumeo pool extend ");
    api.ask("POST", "/alerts/%s/remedies/%s".formatted(alert.get("id"), remedy.get("id")), "");

    eventually(() -> alert().isEmpty());
    assertThat(sizeOf("upper")).isGreaterThan(1024 * MIB);
  }

  @Test
  void aShelfThatCannotGrowGetsItsDriversAdvice() throws Exception {
    serve(NO_BURSTS);
    api.ask("PATCH", RACK + "/pools/upper", "{\"dataSizeBytes\": %d}".formatted(2048 * MIB));
    fill(1900);

    assertThat(awaitAlert().get("next"))
        .asInstanceOf(LIST)
        .contains("Screw another board to upper.");

    // The command must work when pasted into a shell with no configuration set.
    var doctor = match("lumeo (doctor [^#]*) #", awaitAlert().get("next") + "");
    assertThat(LumeoInProcess.run(doctor, directory).output()).contains("Screw another board");
    assertThat(api.ask("GET", RACK, "").get("commandOptions"))
        .isEqualTo(List.of("--config", directory.resolve("lumeo.yaml").toString()));
  }

  // --- commands

  private LumeoProcess.Outcome run(String command) {
    return LumeoInProcess.run(command, directory, environment());
  }

  /// The output of a command that must succeed.
  private String lumeo(String command) {
    var outcome = run(command);
    assertThat(outcome.exitCode()).as("%s: %s", command, outcome.output()).isZero();
    assertThat(outcome.output()).as(command).doesNotContainPattern(FOREIGN);
    return outcome.output();
  }

  private String refused(String command) {
    var outcome = run(command);
    assertThat(outcome.exitCode())
        .as(command)
        .isNotIn(ExitCode.OK.code(), ExitCode.UNEXPECTED.code());
    assertThat(outcome.output()).hasLineCount(1).doesNotContainPattern(FOREIGN);
    return outcome.output();
  }

  /// The address that a list prints for a name.
  private String listed(String list, String name) {
    return match("(?m)^(\\S*%s) ".formatted(name), lumeo(list));
  }

  private static String match(String pattern, String text) {
    var matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return matcher.group(1);
  }

  // --- the system

  private InMemoryStorageSystem rack() {
    return FakeDriver.opened("rack", directory.resolve("state"));
  }

  private String books() {
    return rack().contents().volume("upper/books").orElseThrow().uuid();
  }

  private void fill(long mebibytes) {
    rack().write(books(), mebibytes * MIB);
  }

  private long sizeOf(String shelf) {
    return rack().contents().pool(shelf).orElseThrow().data().sizeBytes();
  }

  // --- the server

  /// @param more is appended to the configuration
  private void serve(String more) throws Exception {
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(file, Files.readString(file) + more);
    var configuration = new ConfigurationFile(file).read();
    var pool = Files.createDirectory(directory.resolve("pool"));
    server =
        LumeoServer.start(
            ServerOptions.onFreePorts(pool),
            served ->
                Optional.of(ServerAgentRuntime.open(file, configuration, environment(), served)));
    server.startManagement();
    api = new ApiClient("http://127.0.0.1:" + server.restAddress().getPort(), pool);
    await()
        .until(() -> api.list("/systems").stream().allMatch(one -> "ok".equals(one.get("state"))));
  }

  private Optional<Map<String, Object>> alert() throws Exception {
    return api.list("/alerts?state=firing").stream()
        .filter(alert -> "PoolDataFull".equals(alert.get("rule")))
        .findFirst();
  }

  private Map<String, Object> awaitAlert() throws Exception {
    eventually(() -> alert().isPresent());
    return alert().orElseThrow();
  }

  /// Fast-forwards the agent's clock until the condition holds.
  private void eventually(Callable<Boolean> condition) {
    await()
        .until(() -> {
          time.skip(Duration.ofMinutes(2));
          return condition.call();
        });
  }

  /// Replaces the reload signal that a command sends to the agent.
  private void reload() throws InterruptedException {
    try {
      var text = Json.writeString(Files.readString(directory.resolve("lumeo.yaml")));
      api.ask("PUT", "/configuration", "{\"text\": %s}".formatted(text));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ProcessEnvironment environment() {
    return new ProcessEnvironment(
        _ -> Optional.empty(),
        directory.resolve("lumeo.yaml"),
        directory.resolve("state"),
        new HostConnector() {
          @Override
          public boolean hasLocalLvm() {
            return false;
          }

          @Override
          public CommandRunner local(boolean sudo) {
            return ScriptedCommandRunner.answering(command -> {
              if (command.program().equals("kill")) {
                reload();
              }
              return ScriptedCommandRunner.success("");
            });
          }

          @Override
          public CommandRunner ssh(String destination, boolean sudo) {
            throw new AssertionError("there is no host " + destination);
          }
        },
        time,
        new Random(42));
  }
}
