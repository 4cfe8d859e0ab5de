package io.lumeo.audit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the view of the audit log that has one record for each operation.
class AuditSummaryTest {

  @Test
  void everyPageHasOnlyOutcomesFailedStepsAndOpenIntents(@TempDir Path directory)
      throws IOException {
    try (var fixture = new AuditLogFixture(directory, false, 1 << 20)) {
      var log = fixture.log();
      var entries = new ArrayList<AuditEntry>();
      entries.add(intent("volume.delete", "interrupted"));
      entries.add(intent("backup.create", ""));
      for (var verb :
          List.of(
              "volume.freeze", "snapshot.create", "volume.thaw", "volume.resume", "volume.tag")) {
        entries.addAll(pair(intent(verb, verb), AuditResult.DONE));
      }
      for (int i = 0; i < 300; i++) {
        entries.addAll(
            pair(
                intent("volume.mark", "plan-" + i),
                i == 7 ? AuditResult.FAILED : AuditResult.DONE));
      }
      entries.add(intent("backup.create", "").outcome(AuditResult.DONE, ""));
      log.end(entries);

      var all = AuditSummary.search(log::search, AuditQuery.latest(10));

      assertThat(all)
          .extracting(item -> item.entry().verb())
          .containsExactly(
              "backup.create",
              "volume.mark",
              "volume.tag",
              "snapshot.create",
              "begin.volume.delete");
      for (int i = 1; i < all.size(); i++) {
        assertThat(
                AuditSummary.search(
                    log::search, AuditQuery.latest(1).olderThan(all.get(i - 1).sequence())))
            .containsExactly(all.get(i));
      }
      assertThat(
              AuditSummary.search(
                  log::search, AuditQuery.latest(10).withVerbs(List.of("volume.freeze"))))
          .hasSize(1);
    }
  }

  @Test
  void aRetryDoesNotHideTheInterruptedAttempt(@TempDir Path directory) throws IOException {
    try (var fixture = new AuditLogFixture(directory, false, 1 << 20)) {
      var attempt = intent("backup.create", "");
      fixture.log().end(List.of(attempt, attempt, attempt.outcome(AuditResult.DONE, "")));
      assertThat(AuditSummary.search(fixture.log()::search, AuditQuery.latest(10)))
          .extracting(item -> item.entry().verb())
          .containsExactly("backup.create", "begin.backup.create");
    }
  }

  private static AuditEntry intent(String verb, String decision) {
    return AuditEntry.of("owner", "local", AuditEntry.BEGIN + verb, AuditResult.DONE, "")
        .withTargets(List.of("uuid"), decision);
  }

  private static List<AuditEntry> pair(AuditEntry intent, AuditResult result) {
    return List.of(intent, intent.outcome(result, ""));
  }
}
