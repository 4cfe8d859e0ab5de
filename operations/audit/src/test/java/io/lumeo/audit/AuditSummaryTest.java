package io.lumeo.audit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

  @Test
  void aSearchNeedsEachTermOrAnAlternative(@TempDir Path directory) throws IOException {
    try (var fixture = new AuditLogFixture(directory, false, 1 << 20)) {
      var log = fixture.log();
      log.append(AuditEntry.of("ada", "local", "volume.create", AuditResult.DONE, "Büro"));
      log.append(AuditEntry.of("ada", "local", "volume.delete", AuditResult.DONE, "mail"));

      assertThat(verbs(log, " büro  ADA")).containsExactly("volume.create");
      assertThat(verbs(log, "mail trash|volume.delete")).containsExactly("volume.delete");
      assertThat(verbs(log, "mail büro")).isEmpty();
    }
  }

  private static List<String> verbs(AuditLog log, String text) throws IOException {
    return log.search(AuditQuery.latest(9).withText(Optional.of(text))).stream()
        .map(item -> item.entry().verb())
        .toList();
  }

  private static AuditEntry intent(String verb, String decision) {
    return AuditEntry.of("owner", "local", AuditEntry.BEGIN + verb, AuditResult.DONE, "")
        .withTargets(List.of("uuid"), decision);
  }

  private static List<AuditEntry> pair(AuditEntry intent, AuditResult result) {
    return List.of(intent, intent.outcome(result, ""));
  }
}
