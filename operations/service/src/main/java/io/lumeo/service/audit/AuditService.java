package io.lumeo.service.audit;

import io.lumeo.agent.Agent;
import io.lumeo.audit.AuditChainStatus;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.audit.AuditSummary;
import io.lumeo.audit.ExecutedCommand;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.local.LocalServiceContext;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Searches and verifies the audit log of a configuration, with or without a running agent.
public record AuditService(LocalServiceContext context) {

  /// An audit record in JSON output.
  public record AuditRow(
      long sequence,
      String id,
      Instant time,
      String actor,
      String source,
      String verb,
      String system,
      String result,
      String reason,
      List<String> targets,
      String decision,
      List<AuditCommandView> executed,
      long durationMillis,
      Map<String, String> before,
      Map<String, String> after,
      @Nullable String backup,
      String hash) {
    /// The verb of the change that an intent announces.
    public String change() {
      return AuditEntry.changeOf(verb);
    }

    static AuditRow of(AuditRecord item) {
      var entry = item.entry();
      return new AuditRow(
          item.sequence(),
          item.id(),
          item.time(),
          entry.actor(),
          entry.source(),
          entry.verb(),
          entry.system(),
          entry.result().label(),
          entry.message(),
          entry.targets(),
          entry.decision(),
          entry.executed().stream().map(AuditCommandView::of).toList(),
          entry.duration().toMillis(),
          entry.before(),
          entry.after(),
          entry.backup().orElse(null),
          item.hash());
    }
  }

  /// A command that was run.
  public record AuditCommandView(List<String> argv, int exit, long durationMillis) {
    static AuditCommandView of(ExecutedCommand executed) {
      return new AuditCommandView(executed.argv(), executed.exit(), executed.duration().toMillis());
    }
  }

  /// The result of verifying the audit log.
  ///
  /// @param unwitnessed the number of trailing records that no second source confirms
  /// @param withoutOutcome the intents that have no outcome record
  public record AuditVerificationResult(
      boolean intact,
      long records,
      long unwitnessed,
      long unfinishedBytes,
      List<AuditRow> withoutOutcome) {}

  /// The records to find. A null field matches any.
  ///
  /// @param verb a prefix if it ends with a dot
  /// @param target a name, an address or a UUID
  /// @param summary whether to find [one record for each operation][AuditSummary]
  public record AuditFilter(
      @Nullable Duration since,
      @Nullable String actor,
      @Nullable String verb,
      @Nullable String target,
      @Nullable AuditResult result,
      int limit,
      boolean summary) {

    /// @param object a name or uuid of the [#target]; empty for any
    AuditQuery query(Optional<String> object, Instant now) {
      return new AuditQuery(
          Optional.ofNullable(since).map(now::minus),
          Optional.empty(),
          Optional.ofNullable(actor),
          Optional.ofNullable(verb),
          object,
          Optional.ofNullable(result),
          limit);
    }
  }

  /// Matching records, the latest first, and the names of their objects.
  public record AuditSearchResult(List<AuditRow> lines, AuditNameResolver names) {}

  /// Finds the records that match a filter.
  public AuditSearchResult search(AuditFilter filter) throws IOException {
    int limit = filter.limit();
    var target = AuditTargetFilter.of(filter.target(), context);
    var now = context.now();
    var configuration = target == null ? context.configuration() : target.configuration();
    var naming = List.<AuditRow>of();
    var queries = List.of(filter.query(Optional.empty(), now));
    if (target != null) {
      var wanted = target.names(target.path().contains("/") && isRecorded(target));
      naming =
          find(
              configuration,
              Stream.concat(wanted.stream(), target.volume().stream())
                  .map(AuditNameResolver::queryByName)
                  .toList(),
              false);
      queries =
          target
              .objects(wanted, naming)
              .map(object -> filter.query(Optional.of(object), now))
              .toList();
    }
    var lines = find(configuration, queries, filter.summary()).stream().limit(limit).toList();
    var names = new AuditNameResolver(Stream.concat(lines.stream(), naming.stream()).toList());
    return new AuditSearchResult(lines, names);
  }

  /// Verifies the hash chain.
  ///
  /// @throws StorageException.Damaged if the log was altered
  public AuditVerificationResult verify() throws IOException {
    var configuration = context.configuration();
    try (var state = context.environment().openState(configuration, "audit").orElse(null)) {
      var location = Agent.locationOf(configuration);
      return switch (AuditLog.verify(location, Optional.ofNullable(state))) {
        case AuditChainStatus.Broken broken ->
            throw new StorageException.Damaged(
                "the audit log was modified: %s; compare it with a backup".formatted(broken));
        case AuditChainStatus.Intact intact ->
            new AuditVerificationResult(
                true,
                intact.records(),
                intact.unwitnessed(),
                intact.unfinishedBytes(),
                intact.withoutOutcome().stream().map(AuditRow::of).toList());
      };
    }
  }

  private boolean isRecorded(AuditTargetFilter target) throws IOException {
    return !find(
            target.configuration(), List.of(AuditNameResolver.queryByTarget(target.path())), false)
        .isEmpty();
  }

  /// The records that match one of the queries, the latest first.
  private List<AuditRow> find(
      Configuration configuration, List<AuditQuery> queries, boolean summary) throws IOException {
    var state = context.environment().openState(configuration, "audit");
    var found = new TreeMap<Long, AuditRow>();
    try (var database = state.orElse(null)) {
      if (database != null && Files.exists(configuration.audit().file())) {
        AuditSummary.RecordSource log =
            query -> AuditLog.search(Agent.locationOf(configuration), database, query);
        for (var query : queries) {
          (summary ? AuditSummary.search(log, query) : log.search(query))
              .forEach(item -> found.put(item.sequence(), AuditRow.of(item)));
        }
      }
    }
    return List.copyOf(found.descendingMap().values());
  }
}
