package io.lumeo.agent.monitoring;

import static io.lumeo.agent.AgentFixture.GIB;
import static io.lumeo.agent.AgentFixture.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.RecurringHostJob;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.configuration.Configuration;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Monitoring of replication lag and of replicated snapshots.
class ReplicationMonitoringTest {
  private static final String ID = "p.on.backup";
  private static final Instant NOW = START.plus(Duration.ofDays(4));
  private static final Map<String, String> ROUTE =
      Map.of("host", "host", "policy", "p", "target", "backup");

  @TempDir Path directory;

  private AgentFixture fixture;
  private Configuration configuration;

  @BeforeEach
  void begin() throws IOException {
    fixture = new AgentFixture(directory);
    configuration =
        fixture.configure(
            """
              - {name: backup, kind: lvm, ssh: backup}
            policies:
              - id: p
                volumes: [{host: host}]
                schedule: "@daily"
                copies:
                  - to: backup
                    pool: vg1/copies
                    maximumAge: 3d
                    verification: {schedule: "@weekly", maximumAge: 9d}
            """);
    fixture.runs().handledUpTo(RecurringHostJob.snapshot("p"), "host", START);
  }

  @AfterEach
  void end() throws IOException {
    fixture.close();
  }

  private @Nullable Double value(
      String name, Map<String, String> labels, String host, @Nullable Inventory inventory) {
    return new PolicyMetrics(fixture.runs(), configuration)
        .of(host, inventory, fixture.problems().of(host), NOW).stream()
            .filter(seen -> seen.metric().equals(name) && seen.labels().equals(labels))
            .map(MetricSample::value)
            .findFirst()
            .orElse(null);
  }

  private @Nullable Double upTo() {
    return value("lumeo_copied_up_to_timestamp_seconds", ROUTE, "host", null);
  }

  @Test
  void theAgeOfTheNewestCopyIsMeasuredFromWhenCopyingBegan() {
    assertThat(upTo()).as("nobody has looked yet").isNull();
    var task = RecurringHostJob.copy(ID);
    fixture.runs().handledUpTo(task, "host", START);
    fixture.runs().markHandled(task, "host", Instant.EPOCH, List.of());
    assertThat(upTo()).isEqualTo(START.getEpochSecond());
    var copied = START.plus(Duration.ofDays(1));
    fixture.runs().markHandled(task, "host", copied, List.of());
    assertThat(upTo()).isEqualTo(copied.getEpochSecond());
    assertThat(value("lumeo_copy_failed", ROUTE, "host", null)).isZero();
    fixture.problems().report("host", ProblemCode.COPY_FAILED, ID, "the line is cut", NOW);
    assertThat(value("lumeo_copy_failed", ROUTE, "host", null)).isOne();
  }

  @Test
  void howOldTheNewestMayBeStandsInThePolicy() {
    var rules = AlertSettingsResolver.settings(configuration, List.of()).rules();
    var old =
        rules.stream().filter(rule -> rule.name().equals("CopyOld")).findFirst().orElseThrow();
    assertThat(old.overrides().get(new TreeMap<>(ROUTE)))
        .singleElement()
        .matches(step -> step.threshold() == 3 * 86_400);
    assertThat(old.steps().getFirst().threshold()).isEqualTo(2 * 86_400);
  }

  @Test
  void whereTheyAreCopiesAreWatchedAsSnapshotsAre() throws StorageException {
    var backup =
        new InMemoryStorageSystem("backup", fixture.time)
            .group("vg1", 100 * GIB)
            .thinPool("vg1", "copies", 50 * GIB, GIB);
    var labels = Map.of("host", "backup", "policy", ID);
    assertThat(value("lumeo_policy_snapshots", labels, "backup", backup.contents())).isNull();
    var pool = backup.contents().pool("copies").orElseThrow().uuid();
    var tags = List.of("lumeo.policy=" + ID, "lumeo.scheduled=" + START.getEpochSecond());
    var begin = new Change.BeginCopy(pool, "copy", GIB, null, "s", "v", START, new TreeSet<>(tags));
    var made = backup.apply(backup.plan(begin), ProgressMonitor.none()).volumes().getFirst();
    assertThat(value("lumeo_policy_snapshots", labels, "backup", backup.contents()))
        .as("what has not arrived does not count")
        .isNull();
    backup.apply(backup.plan(new Change.CompleteCopy(made)), ProgressMonitor.none());
    var there = backup.contents();
    assertThat(value("lumeo_policy_snapshots", labels, "backup", there)).isOne();
    assertThat(value("lumeo_policy_overdue", labels, "backup", there)).isZero();
    assertThat(value("lumeo_verify_last_success_timestamp_seconds", labels, "backup", there))
        .as("it was not wanted before")
        .isEqualTo(NOW.getEpochSecond());
    assertThat(value("lumeo_snapshots_left_behind", labels, "backup", there)).isNull();
    configuration = AgentFixture.configuration("");
    assertThat(value("lumeo_snapshots_left_behind", labels, "backup", there)).isOne();
  }
}
