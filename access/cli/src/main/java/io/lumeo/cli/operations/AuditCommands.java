package io.lumeo.cli.operations;

import io.lumeo.agent.Agent;
import io.lumeo.audit.AuditLog;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.Executed;
import io.lumeo.audit.Verification;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ConfigurationOptions;
import io.lumeo.cli.Printer.Column;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/// `lumeo audit …`
@Command(name = "audit", synopsisSubcommandLabel = "COMMAND")
record AuditCommands(OperationsSession session) {

  /// A record as programs read it.
  public record Line(
      long sequence,
      String id,
      Instant time,
      String actor,
      String source,
      String verb,
      String result,
      String reason,
      List<String> targets,
      String decision,
      List<Ran> executed,
      long durationMillis,
      Map<String, String> before,
      Map<String, String> after,
      @Nullable String backup,
      String hash) {

    static Line of(AuditRecord item) {
      var entry = item.entry();
      return new Line(
          item.sequence(),
          item.id(),
          item.time(),
          entry.actor(),
          entry.source(),
          entry.verb(),
          entry.result().word(),
          entry.reason(),
          entry.targets(),
          entry.decision(),
          entry.executed().stream().map(Ran::of).toList(),
          entry.duration().toMillis(),
          entry.before(),
          entry.after(),
          entry.backup().orElse(null),
          item.hash());
    }
  }

  /// A command that was run.
  public record Ran(List<String> argv, int exit, long durationMillis) {
    static Ran of(Executed executed) {
      return new Ran(executed.argv(), executed.exit(), executed.duration().toMillis());
    }
  }

  @Command(
      name = "list",
      description = "Lists what was decided and done, refused and dry ones too, the latest first.")
  void list(@Mixin ConfigurationOptions options, @Mixin AuditFilter filter)
      throws StorageFailure, IOException {
    int limit = filter.limit();
    var target = AuditTarget.of(filter.target(), options, session);
    var now = session.now();
    var configuration = target == null ? session.configuration(options) : target.configuration();
    var naming = List.<Line>of();
    var queries = List.of(filter.query(Optional.empty(), now));
    if (target != null) {
      var wanted = target.names(target.path().contains("/") && isRecorded(target));
      naming = find(configuration, wanted.stream().map(AuditNames::mentioning).toList());
      queries =
          target
              .objects(wanted, naming)
              .map(object -> filter.query(Optional.of(object), now))
              .toList();
    }
    var lines = find(configuration, queries).stream().limit(limit).toList();
    var names = new AuditNames(Stream.concat(lines.stream(), naming.stream()).toList());
    session.printer(options).list(lines, columns(names));
  }

  private boolean isRecorded(AuditTarget target) throws IOException {
    return !find(target.configuration(), List.of(AuditNames.about(target.path()))).isEmpty();
  }

  /// The records that match one of the queries, the latest first.
  private List<Line> find(Configuration configuration, List<AuditQuery> queries)
      throws IOException {
    var state = session.environment().stateOf(configuration, "audit");
    var found = new TreeMap<Long, Line>();
    try (var database = state.orElse(null)) {
      if (database != null && Files.exists(configuration.audit().file())) {
        for (var query : queries) {
          AuditLog.search(Agent.locationOf(configuration), database, query)
              .forEach(item -> found.put(item.sequence(), Line.of(item)));
        }
      }
    }
    return List.copyOf(found.descendingMap().values());
  }

  private static List<Column<Line>> columns(AuditNames names) {
    return List.of(
        Column.number("RECORD", Line::sequence),
        Column.text("TIME", line -> line.time().truncatedTo(ChronoUnit.SECONDS)),
        Column.text("ACTOR", Line::actor),
        Column.text("SOURCE", Line::source).ifWide(),
        Column.text("VERB", Line::verb),
        Column.text("OBJECT", names::object),
        Column.text("RESULT", Line::result),
        Column.text("REASON", Line::reason));
  }

  /// What came of a check.
  ///
  /// @param unwitnessed how many records at the end no second witness knows of
  /// @param withoutOutcome the intents that no outcome follows
  public record Checked(
      boolean intact,
      long records,
      long unwitnessed,
      long unfinishedBytes,
      List<Line> withoutOutcome) {}

  @Command(
      name = "verify",
      description = {
        "Follows the chain of hashes from the first record to the last, and asks the state file and"
            + " the anchor about each.",
        "Any change, cut or reordering is found, and the first line that shows it is named.",
        "Changes that were begun and have no outcome are listed."
      })
  void verify(@Mixin ConfigurationOptions options) throws IOException {
    var configuration = session.configuration(options);
    try (var state = session.environment().stateOf(configuration, "audit").orElse(null)) {
      var location = Agent.locationOf(configuration);
      switch (AuditLog.verify(location, Optional.ofNullable(state))) {
        case Verification.Broken broken ->
            throw new StorageException.Damaged(
                "the record was changed: %s; compare it with a copy of yours".formatted(broken));
        case Verification.Intact intact -> {
          var checked =
              new Checked(
                  true,
                  intact.records(),
                  intact.unwitnessed(),
                  intact.unfinishedBytes(),
                  intact.withoutOutcome().stream().map(Line::of).toList());
          session.printer(options).done(sentence(intact), checked);
        }
      }
    }
  }

  private static String sentence(Verification.Intact intact) {
    var end =
        intact.unwitnessed() == 0
            ? ""
            : ", the last %d of which nobody else knows of".formatted(intact.unwitnessed());
    return "all %d records are as they were written%s".formatted(intact.records(), end)
        + withoutOutcome(intact.withoutOutcome());
  }

  private static String withoutOutcome(List<AuditRecord> intents) {
    return intents.isEmpty()
        ? ""
        : intents.stream()
            .map(AuditCommands::intent)
            .collect(
                Collectors.joining(
                    ", ",
                    "; begun and without an outcome: ",
                    "; unless still under way, see whether the change was made"));
  }

  private static String intent(AuditRecord item) {
    var entry = item.entry();
    return Words.printable(
        "record %d (%s %s by %s at %s)"
            .formatted(
                item.sequence(),
                entry.change(),
                entry.targets().stream().findFirst().orElse(""),
                entry.actor(),
                item.time().truncatedTo(ChronoUnit.SECONDS)));
  }
}
