package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.ExitCode;
import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyType;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests `get` and `set` on a Lumeo pool and on LVM. The first tests iterate over the table, and so
/// show that a new property needs nothing but its declaration.
class PropertyCommandsTest {
  private static final int UNSUPPORTED = ExitCode.UNSUPPORTED.code();

  @TempDir Path directory;
  private HostFixture lumeo;

  @BeforeEach
  void createPool() throws IOException {
    lumeo = new HostFixture(directory, HostFixture.example());
    lumeo.ok("pool create --data-size 32M --dir " + directory.resolve("demo"));
    configure("");
    lumeo.ok("volume create demo:v 8M");
  }

  @Test
  @Slow
  void everyVolumePropertyIsSetShownClonedAndRestored() throws IOException {
    var properties = changeable(Property.Scope.VOLUME);
    run("volume set demo:v " + samples(properties)); // warns that it is not mounted
    lumeo.ok("volume clone demo:v c");
    var repository =
        "%s --password-file %s"
            .formatted(
                directory.resolve("backups"),
                Files.writeString(directory.resolve("password"), "secret"));
    run("backup create demo:v " + repository);
    var recovered = directory.resolve("recovered");
    run("backup restore %s --all --volumes-only %s".formatted(repository, recovered));

    for (var property : properties) {
      assertValue("volume get demo:v", property, true);
      assertValue(
          "volume get demo:c", property, property.keptBy().contains(Property.Operation.CLONE));
      assertValue(
          "volume get %s:v".formatted(recovered),
          property,
          property.keptBy().contains(Property.Operation.BACKUP));
    }
    assertThat(lumeo.ok("volume list demo: -o json")).doesNotContain("lumeo.max-");
    assertThat(lumeo.ok("volume list demo:")).doesNotContain("limited", "max-");
  }

  /// OpenZFS 5733 and zxfer 13: some properties cannot be returned to their defaults.
  @Test
  @Slow
  void everyPropertyIsResetInTheSameWay() {
    for (var scope : Property.Scope.values()) {
      var object = scope == Property.Scope.POOL ? "pool %s demo:" : "volume %s demo:v";
      for (var property : changeable(scope)) {
        run(object.formatted("set") + " " + samples(List.of(property)));
        assertValue(object.formatted("get"), property, true);
        lumeo.ok(object.formatted("set") + " " + property + "=default");
        assertValue(object.formatted("get"), property, false);
      }
    }
  }

  @Test
  @Slow
  void everyPropertyIsCompleted() {
    for (var shell : List.of("bash", "fish")) {
      assertThat(lumeo.ok("completion " + shell))
          .contains(PropertyTable.all().stream().map(property -> property + "=").toList());
    }
  }

  /// disko-zfs 25: `zfs inherit` resets only one property at a time.
  @Test
  void severalPropertiesAreResetAtOnce() {
    lumeo.ok("volume set demo:v quota=4M max-iops=500");
    lumeo.ok("volume set demo:v quota=default max-iops=none");
    assertThat(lumeo.ok("volume get demo:v")).doesNotContain("local");
  }

  /// `zfs set` applies the valid properties of a request even if others fail.
  @Test
  void nothingChangesUnlessEverythingIsValid() {
    lumeo.fails(2, "max-iops=5 is out of range", "volume set demo:v quota=4M max-iops=5");
    lumeo.fails(UNSUPPORTED, "only on LumeoFS", "volume set demo:v quota=4M replicas=2");
    lumeo.fails(2, "invalid tag", "volume set demo:v quota=4M --add-tag a!");
    lumeo.fails(2, "exceeds the pool size", "pool set demo: discard=ignore low-water=1T");
    lumeo.fails(
        UNSUPPORTED,
        "only on Lumeo pools",
        "pool set here:vg/pool discard=nopassdown commit-period=5");
    lumeo.fails(2, "invalid", "pool set here:vg/pool auto-extend=step:1G discard=never");

    for (var object :
        List.of("volume get demo:v", "pool get demo:", "pool get here:vg/pool discard")) {
      assertThat(lumeo.ok(object)).doesNotContain("local");
    }
    assertThat(directory.resolve("conf.d/growth.yaml")).doesNotExist();
  }

  /// netappdvp 85: the options of a clone are ignored in favor of its source's.
  @Test
  void aCloneCanReplaceWhatItWouldKeep() {
    lumeo.ok("volume set demo:v quota=4M max-iops=500");
    lumeo.ok("volume clone demo:v free -O quota=none,max-iops=100");
    assertThat(lumeo.ok("volume get demo:free"))
        .containsPattern("quota +none +default")
        .containsPattern("max-iops +100 +local");
  }

  /// OpenZFS 12310: a received value returns after a reset.
  @Test
  void aKeptValueIsACopyThatCanBeReset() {
    lumeo.ok("volume set demo:v quota=4M");
    lumeo.ok("volume clone demo:v c");
    lumeo.ok("volume set demo:v quota=2M");
    assertThat(lumeo.ok("volume get demo:c quota -o json"))
        .contains("4194304", "\"4M\"", "\"local\"");
    lumeo.ok("volume set demo:c quota=default");
    assertThat(lumeo.ok("volume get demo:c quota")).containsPattern("quota +none +default");
  }

  @Test
  void errorsSayWhatToDo() {
    lumeo.fails(2, "did you mean 'max-iops'?", "volume get demo:v maxiops");
    lumeo.fails(2, "write quota=VALUE", "volume set demo:v quota");
    lumeo.fails(2, "quota is given twice", "volume set demo:v quota=4M -O quota=2M");
    lumeo.fails(2, "a property of volumes", "pool set demo: quota=4M");
    lumeo.fails(UNSUPPORTED, "use the volume's size", "volume get here:vg/mail quota");
    lumeo.fails(UNSUPPORTED, "limit the client", "volume set here:vg/mail max-iops=500");
    assertThat(lumeo.ok("volume get here:vg/mail")).contains("no properties");
  }

  @Test
  void misplacedArgumentsAreRecognized() {
    var pool = " --dir " + directory.resolve("demo");
    lumeo.fails(3, "did you mean 'discard'?", "pool get dicard" + pool);
    lumeo.fails(2, "write discard=VALUE", "pool set discard ignore" + pool);
    lumeo.fails(2, "the volume is missing", "volume set quota=5G" + pool);
    lumeo.fails(2, "volume set VOLUME --auto-extend", "volume set demo:v auto-extend=on");
    lumeo.fails(2, "did you mean '-O quota=4M'?", "volume create demo:w 8M quota=4M");
    lumeo.fails(2, "'lumeo volume get' also takes a snapshot", "snapshot get demo:v@s");
    lumeo.ok("volume create demo:w 8M");
    lumeo.ok("snapshot create demo:v n10");
    lumeo.fails(3, "did you mean demo:v@n10?", "snapshot delete demo:w@n10");
  }

  @Test
  void commasSeparateAssignments() {
    lumeo.ok("volume set demo:v quota=4M,max-iops=500");
    assertThat(lumeo.ok("volume get demo:v -o wide"))
        .containsPattern("quota +4M .* a size, or none")
        .containsPattern("max-iops +500");
    assertThat(lumeo.ok("pool set demo: auto-extend=at:70%,max:1T,discard=ignore"))
        .contains("auto-extend=at:70%,step:20%,max:1T discard=ignore");
  }

  @Test
  void aCloneOfASnapshotKeepsTheQuotaOfItsVolume() {
    lumeo.ok("volume set demo:v quota=4M");
    lumeo.ok("snapshot create demo:v s");
    assertThat(lumeo.run("volume", "clone", "demo:v@s", "c", "-n").out()).contains("with quota=4M");
    lumeo.ok("volume clone demo:v@s c");
    lumeo.ok("snapshot restore demo:v@s --to restored");
    assertThat(lumeo.ok("volume get demo:restored quota")).contains("4M");
    lumeo.ok("volume clone demo:v@s free -O quota=none");
    assertThat(run("volume set demo:v@s quota=2M").out()).contains("its new clones get it");
    lumeo.ok("volume clone demo:v@s small");

    assertThat(lumeo.ok("volume get demo:c quota")).contains("4M");
    assertThat(lumeo.ok("volume get demo:free quota")).contains("none");
    assertThat(lumeo.ok("volume get demo:small quota")).contains("2M");
  }

  @Test
  @Slow // runs qemu-img
  void aQuotaBelowTheUsageCausesAWarning() throws IOException {
    var image = Files.writeString(directory.resolve("image.raw"), "x".repeat(2 << 20));
    run("volume import demo:full " + image);
    assertThat(run("volume set demo:full quota=4M").out()).doesNotContain("warning");
    assertThat(run("volume set demo:full quota=1M").out())
        .contains("warning: 'full' already uses 2 MiB");
  }

  @Test
  void aPartialChangeOfGrowthReportsTheCompleteSetting() throws IOException {
    assertThat(lumeo.ok("pool set demo: --auto-extend-max 50G"))
        .contains("auto-extend=at:80%,step:20%,max:50G");
    assertThat(lumeo.ok("pool set demo: auto-extend=at:70%")).contains("at:70%,step:20%,max:50G");
    assertThat(lumeo.ok("pool set demo: auto-extend=max:60G")).contains("at:70%,step:20%,max:60G");
    assertThat(Files.readAllLines(directory.resolve("audit.jsonl")).getLast())
        .contains("at:70%,step:20%,max:60G");
    assertThat(run("pool set demo: --auto-extend-step 100M").out())
        .contains("auto-extend=step:100M,max:60G", "the threshold of 70 % no longer applies");

    for (var request : List.of("step:1G", "max:none")) {
      assertThat(run("pool set here:vg/pool auto-extend=" + request).out())
          .contains("at:80%,step:1G,max:none");
      assertThat(growthOf("here:vg/pool")).contains("at:80%,step:1G,max:none");
    }
  }

  @Test
  void theOnlyPoolMayBeOmitted() {
    var pool = " --dir " + directory.resolve("demo");
    lumeo.ok("pool set commit-period=5 discard=ignore" + pool);
    assertThat(lumeo.ok("pool get commit-period" + pool).lines())
        .hasSize(2)
        .last()
        .asString()
        .contains("5s");
  }

  @Test
  void lvmSetsSeveralPropertiesInOnePlan() {
    var set = "pool set here:vg/pool discard=nopassdown error-if-no-space=on auto-extend=at:70%";
    assertThat(lumeo.run((set + " --dry-run").split(" ")).out())
        .containsOnlyOnce("vgcfgbackup")
        .contains("--discards nopassdown", "--errorwhenfull y", "--metadataprofile lumeo-70-20");
    lumeo.ok(set);
    assertThat(lumeo.ok("pool get here:vg/pool"))
        .containsPattern("discard +nopassdown +local")
        .containsPattern("error-if-no-space +true +local")
        .contains("zero-new-blocks")
        .doesNotContain("commit-period");
  }

  @Test
  @Slow
  void growthIsOneSettingWhereverItIsStored() throws IOException {
    var rules = directory.resolve("conf.d/growth.yaml");
    lumeo.ok("pool set demo: auto-extend=on");
    assertThat(growthOf("demo:")).containsPattern("at:80%,step:20%,max:none +local");

    for (var pool : List.of("demo:", "here:vg/pool")) {
      var fixedStep = "pool set %s auto-extend=at:70%%,step:16M,max:1T".formatted(pool);
      assertThat(lumeo.run((fixedStep + " --dry-run").split(" ")).exitCode())
          .isEqualTo(ExitCode.WOULD_CHANGE.code());
      assertThat(rules).doesNotExist();
      var done = run(fixedStep);
      assertThat(done.out()).contains("auto-extend=at:70%,step:16M,max:1T");
      assertThat(done.err()).contains("the pool grows only while one runs");
      assertThat(growthOf(pool))
          .containsPattern("at:70%,step:16M,max:1T +configuration \\(rule 'pool'\\)");

      run("pool set %s --auto-extend-max 2T".formatted(pool));
      assertThat(growthOf(pool)).contains("at:70%,step:16M,max:2T");

      lumeo.ok("pool set %s auto-extend=off".formatted(pool));
      assertThat(growthOf(pool)).containsPattern("off +default");
      assertThat(rules).doesNotExist();
    }

    lumeo.ok("pool set demo: auto-extend=step:10%,max:3T");
    run("pool set demo: auto-extend=at:60%,step:16M");
    assertThat(growthOf("demo:")).contains("at:60%,step:16M,max:3T");
    lumeo.ok("pool set demo: auto-extend=off");

    configure("growth: [{name: all, pool: '*', step: 10%}]\n");
    assertThat(growthOf("demo:")).containsPattern("step:10%,max:none +configuration");
    assertThat(lumeo.run("pool", "set", "demo:", "auto-extend=on").err())
        .contains("growth rule 'all' also applies");
  }

  @Test
  void turningGrowthOffReportsTheRuleThatTakesOver() throws IOException {
    configure("growth: [{name: own, host: here, pool: vg/pool}, {name: all, pool: '*'}]\n");

    assertThat(run("pool set here:vg/pool auto-extend=off").err())
        .contains("growth rule 'all' also applies");
  }

  /// Runs a command that may warn.
  private HostFixture.Outcome run(String command) {
    var outcome = lumeo.run(command.split(" "));
    assertThat(outcome.exitCode()).as(outcome.err()).isZero();
    return outcome;
  }

  private String growthOf(String pool) {
    return lumeo.ok("pool get %s auto-extend".formatted(pool));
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

  private void assertValue(String get, Property<?> property, boolean isSample) {
    assertThat(lumeo.ok(get + " " + property).lines().toList().getLast().split(" +"))
        .as(get)
        .containsExactly(
            property.name(),
            isSample ? sample(property) : PropertyValues.NONE.format(property),
            isSample ? "local" : "default");
  }

  private static List<Property<?>> changeable(Property.Scope scope) {
    return PropertyTable.supportedBy(Property.SystemKind.POOL).stream()
        .filter(property -> property.scope() == scope && !property.isFixed())
        .toList();
  }

  private static String samples(List<Property<?>> properties) {
    return properties.stream().map(it -> it + "=" + sample(it)).collect(Collectors.joining(" "));
  }

  /// A valid value other than the default.
  private static String sample(Property<?> property) {
    return switch (property.type()) {
      case PropertyType.Quantity number -> number.format(Math.min(number.max(), 8L << 20));
      case PropertyType.Text _ -> "text";
      case PropertyType.Clients _ -> "10.0.0.1,10.0.0.2:ro"; // also valid as user names
      case PropertyType.Growth _ -> "at:70%,step:10%,max:1T";
      case PropertyType.Flag _, PropertyType.Choice<?> _ ->
          property.type().choices().stream()
              .filter(choice -> !choice.equals(PropertyValues.NONE.format(property)))
              .findFirst()
              .orElseThrow();
    };
  }
}
