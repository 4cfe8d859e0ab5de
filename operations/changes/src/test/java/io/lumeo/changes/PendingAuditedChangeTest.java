package io.lumeo.changes;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.audit.AuditChainStatus;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditLogLocation;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.SecretRedactor;
import io.lumeo.common.process.ProcessIdentity;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PendingAuditedChangeTest {
  @Test
  void onlyChangesOfExitedProcessesAreRecoveredAndOnlyOnce(@TempDir Path directory)
      throws IOException {
    var place = new AuditLogLocation(directory.resolve("audit.jsonl"), Optional.empty(), 1 << 20);
    try (var state = StateDatabase.open(directory.resolve("state.db"));
        var audit =
            AuditLog.open(
                place, state, InstantSource.system(), new Random(1), SecretRedactor.none())) {
      var parent = ProcessIdentity.of(ProcessHandle.current().parent().orElseThrow().pid());
      var intent = AuditEntry.of("owner", "local", "begin.volume.delete", AuditResult.DONE, "");
      for (var ticks : List.of(parent.startTicks() + 1, parent.startTicks())) {
        audit.begin(intent.withTargets(List.of(), "process-%d-%d-0".formatted(parent.id(), ticks)));
      }
      audit.begin(intent.withTargets(List.of(), "of a plan"));
      PendingAuditedChange.begin(audit, intent.outcome(AuditResult.DONE, ""));

      var open = withoutOutcome(audit);
      PendingAuditedChange.closeAbandoned(audit, open);
      PendingAuditedChange.closeAbandoned(audit, open);

      assertThat(withoutOutcome(audit))
          .extracting(AuditRecord::sequence)
          .containsExactly(2L, 3L, 4L);
      var last = audit.find(AuditQuery.latest(1)).getFirst();
      assertThat(last.sequence()).isEqualTo(5);
      assertThat(last.entry().result()).isEqualTo(AuditResult.PARTIAL);
    }
  }

  private static List<AuditRecord> withoutOutcome(AuditLog audit) throws IOException {
    return ((AuditChainStatus.Intact) audit.verify()).withoutOutcome();
  }
}
