package io.lumeo.agent.runs;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.ForecastSource;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.Intent;
import io.lumeo.agent.Trouble;
import io.lumeo.agent.Troubles;
import io.lumeo.audit.AuditIndex;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.configuration.GrowthSettings;
import io.lumeo.policies.GrowthDecision;
import io.lumeo.policies.GrowthTarget;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Extends the pools, volumes and snapshot stores of one host before they are full, by the rules of
/// the configuration. For one thread.
///
/// It runs at every poll. So an obstacle is recorded when it is first met and then once an hour,
/// and a failed extension is tried again after a pause that doubles.
public final class GrowthRun {
  private static final Duration FIRST_PAUSE = Duration.ofMinutes(1);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(10);

  /// A file system smaller than its volume by more than this part suggests an interrupted growth.
  /// File system overhead is less than that.
  private static final int SUSPICIOUS_PART = 10;

  private static final String DELEGATE = "grow.delegate";

  /// The trouble kinds of growth.
  private static final Set<Trouble.Kind> TROUBLES =
      Set.of(
          Trouble.Kind.EXTENSION_FAILED,
          Trouble.Kind.GROUP_CANNOT_EXTEND,
          Trouble.Kind.AUTOEXTEND_MISCONFIGURED,
          Trouble.Kind.SELF_EXTENSION_BEYOND_LIMIT);

  private final HostSetup host;
  private final ChangeService changes;
  private final AuditIndex audit;
  private final Troubles troubles;
  private final ForecastSource forecasts;

  private final Map<String, Pause> pauses = new HashMap<>();
  private final SpareDevices spares;
  private final Throttle recorded = new Throttle();
  private final Throttle suspected = new Throttle();

  /// Limits how often self-extension is configured, by the pool's uuid.
  private final Throttle told = new Throttle();

  /// The uuids of the stores that are known to be left to their system.
  private final Set<String> left = new HashSet<>();

  /// Volumes whose file system could not be grown yet.
  private final Set<String> halfGrown = new HashSet<>();

  /// How many objects the last run refused to grow although there was room.
  private int forbidden;

  /// The backoff after a failure.
  private record Pause(Instant until, Duration length) {}

  public GrowthRun(
      HostSetup host,
      ChangeService changes,
      AuditIndex audit,
      Troubles troubles,
      ForecastSource forecasts) {
    this.host = host;
    this.changes = changes;
    this.audit = audit;
    this.troubles = troubles;
    this.forecasts = forecasts;
    this.spares = new SpareDevices(host);
  }

  /// Lets everything grow that has to.
  ///
  /// @param inventory with the latest usage
  /// @throws IOException if something cannot be recorded; it is not done then
  public RunReport run(List<GrowthSettings> rules, Inventory inventory, Instant now)
      throws IOException, InterruptedException {
    var items = GrowthItem.of(host.name(), inventory, rules, forecasts);
    var report = new RunReport.Builder();
    forbidden = 0;
    for (var item : items) {
      run(item, inventory, now, report);
    }
    // A snapshot that could not be extended has been deleted, or a rule taken away.
    troubles.forgetGone(
        host.name(),
        TROUBLES,
        items.stream().map(GrowthItem::name).collect(Collectors.toUnmodifiableSet()));
    return report.build();
  }

  /// Whether growth in the last run was blocked only by lack of space, which is worth more frequent
  /// polls. Growth that a rule forbids does not count.
  public boolean isWaiting(RunReport lastReport) {
    return lastReport.lines().size() > forbidden;
  }

  private void run(GrowthItem item, Inventory inventory, Instant now, RunReport.Builder report)
      throws IOException, InterruptedException {
    if (isPaused(item, now)) {
      return;
    }
    var polled = item.decide(now);
    if (polled instanceof GrowthDecision.Nothing || polled instanceof GrowthDecision.Delegated) {
      carryOut(item, polled, now, report);
      return;
    }
    var current = inventory;
    var found = Optional.of(item);
    var hasChanged = report.build().mayHaveChanged();
    if (!changes.isDry() && (hasChanged || !(polled instanceof GrowthDecision.Blocked))) {
      // A poll has only the usage. The group's free space may be minutes old, and somebody may
      // have told the system to extend the pool by itself since.
      try {
        current = host.system().inventory();
        found = again(item, current);
      } catch (StorageFailure failure) {
        if (hasChanged) {
          report.add(item.name(), new ActionResult.Failed(failure.getMessage(), false));
          return;
        }
        // Continue with the poll's figures: the plan then records what is wrong.
      }
    }
    if (found.isPresent()) {
      var lastGrownAt = lastGrownAt(item);
      var decision =
          item.settings().spareDevices().isEmpty()
              ? found.get().knowing(lastGrownAt, List.of()).decide(now)
              : spares.decide(found.get(), current, lastGrownAt, now);
      carryOut(found.get(), decision, now, report);
    }
  }

  private boolean isPaused(GrowthItem item, Instant now) {
    var pause = pauses.get(item.name());
    return pause != null
        && now.isBefore(pause.until())
        && !pause.until().isAfter(now.plus(LONGEST_PAUSE));
  }

  private void carryOut(
      GrowthItem item, GrowthDecision decision, Instant now, RunReport.Builder report)
      throws IOException {
    switch (decision) {
      case GrowthDecision.Nothing _ -> {
        troubles.clear(host.name(), Trouble.Kind.AUTOEXTEND_MISCONFIGURED, item.name());
        troubles.clear(host.name(), Trouble.Kind.SELF_EXTENSION_BEYOND_LIMIT, item.name());
        pauses.remove(item.name());
        recorded.reset(item.name());
        judgeRoom(item, now);
        finishFileSystem(item, now, report);
        if (!halfGrown.contains(item.name())) {
          troubles.clear(host.name(), Trouble.Kind.EXTENSION_FAILED, item.name());
        }
      }
      case GrowthDecision.Grow grow -> extend(item, grow, now, report);
      case GrowthDecision.AddDevices add -> addDevices(item, add, now, report);
      case GrowthDecision.Blocked blocked -> blocked(item, blocked, now, report);
      case GrowthDecision.Delegated delegated -> delegated(item, delegated, now, report);
    }
  }

  private @Nullable Instant lastGrownAt(GrowthItem item) {
    return lastDone(item, item.verb()).map(AuditRecord::time).orElse(null);
  }

  private Optional<AuditRecord> lastDone(GrowthItem item, String verb) {
    return audit
        .find(
            new AuditQuery(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.of(verb),
                Optional.of(item.uuid()),
                Optional.of(AuditResult.DONE),
                1))
        .stream()
        .findFirst();
  }

  /// A volume is not extended until its file system fills it. Otherwise one that cannot grow would
  /// use up the group step by step.
  private void extend(
      GrowthItem item, GrowthDecision.Grow grow, Instant now, RunReport.Builder report)
      throws IOException {
    if (growsFileSystem(item) && !isFilled(item)) {
      var reason =
          "%s; its file system has to fill %s before that is extended"
              .formatted(grow.reason(), item.name());
      act(item, new Change.GrowFileSystem(item.uuid()), reason, now, report);
    } else {
      act(item, item.change(grow.toBytes()), grow.reason(), now, report);
    }
  }

  /// Whether its file system is known to fill a volume.
  private boolean isFilled(GrowthItem item) {
    try {
      return host.system().plan(new Change.GrowFileSystem(item.uuid())).isEmpty();
    } catch (StorageFailure unknown) {
      return false; // the attempt to let it grow says why, in the record too
    }
  }

  private ActionResult act(
      GrowthItem item, Change change, String reason, Instant now, RunReport.Builder report)
      throws IOException {
    var result =
        report.add(item.name(), changes.attempt(host.system(), intent(item), change, reason));
    if (result.isGood()) {
      pauses.remove(item.name());
      troubles.clear(host.name(), Trouble.Kind.EXTENSION_FAILED, item.name());
    } else {
      pause(item, now);
      troubles.report(
          host.name(),
          Trouble.Kind.EXTENSION_FAILED,
          item.name(),
          "%s; %s".formatted(reason, result.words()),
          now);
    }
    return result;
  }

  private Intent intent(GrowthItem item) {
    return intent(item, item.verb());
  }

  private Intent intent(GrowthItem item, String verb) {
    return new Intent(
        "growth:" + item.settings().name(), "poll", verb, host.name(), List.of(item.uuid()));
  }

  private void pause(GrowthItem item, Instant now) {
    var last = pauses.get(item.name());
    var length = last == null ? FIRST_PAUSE : last.length().multipliedBy(2);
    var bounded = length.compareTo(LONGEST_PAUSE) > 0 ? LONGEST_PAUSE : length;
    pauses.put(item.name(), new Pause(now.plus(bounded), bounded));
  }

  /// Gives the group its spare devices, and decides again with what the host has then.
  private void addDevices(
      GrowthItem item, GrowthDecision.AddDevices add, Instant now, RunReport.Builder report)
      throws IOException {
    var added =
        act(item, new Change.AddDevices(item.group(), add.devices()), add.reason(), now, report);
    if (!added.isGood() || changes.isDry()) {
      return;
    }
    try {
      var inventory = host.system().inventory();
      var again = again(item, inventory);
      if (again.isPresent() && again.get().decide(now) instanceof GrowthDecision.Grow grow) {
        extend(again.get(), grow, now, report);
      }
    } catch (StorageFailure failure) {
      report.add(item.name(), new ActionResult.Failed(failure.getMessage(), false));
    }
  }

  private Optional<GrowthItem> again(GrowthItem item, Inventory inventory) {
    return GrowthItem.of(host.name(), inventory, List.of(item.settings()), forecasts).stream()
        .filter(other -> other.name().equals(item.name()))
        .findFirst();
  }

  private void blocked(
      GrowthItem item, GrowthDecision.Blocked blocked, Instant now, RunReport.Builder report)
      throws IOException {
    forbidden += blocked.missingBytes() == 0 ? 1 : 0;
    var reason = sentence(blocked.reason(), blocked.help());
    troubles.report(host.name(), Trouble.Kind.EXTENSION_FAILED, item.name(), reason, now);
    if (recorded.tryAcquire(item.name(), now)) {
      report.add(item.name(), changes.refuse(intent(item), reason));
    } else {
      report.add(item.name(), new ActionResult.Refused(reason));
    }
  }

  private static String sentence(String reason, List<String> help) {
    return help.isEmpty() ? reason : reason + "; " + String.join(", or ", help);
  }

  /// Configures the system's own extension, then only monitors it.
  private void delegated(
      GrowthItem item, GrowthDecision.Delegated delegated, Instant now, RunReport.Builder report)
      throws IOException {
    // The system extends it now, so Lumeo's earlier failure no longer matters.
    troubles.clear(host.name(), Trouble.Kind.EXTENSION_FAILED, item.name());
    troubles.clear(host.name(), Trouble.Kind.GROUP_CANNOT_EXTEND, item.name());
    if (item.facts().target() == GrowthTarget.SNAPSHOT_STORE) {
      leave(item, delegated);
      return;
    }
    // If the setting did not take effect, repeat it, but not at every poll.
    if (delegated.tell() != null && told.tryAcquire(item.uuid(), now)) {
      tell(item, delegated, delegated.tell(), now, report);
      return;
    }
    if (told.wasAcquiredAt(item.uuid(), now)) {
      return; // what is known of its pool is from before it was told
    }
    judge(item, Trouble.Kind.AUTOEXTEND_MISCONFIGURED, delegated, delegated.warnings(), now);
    judge(item, Trouble.Kind.SELF_EXTENSION_BEYOND_LIMIT, delegated, delegated.beyond(), now);
    var wrong = Stream.concat(delegated.warnings().stream(), delegated.beyond().stream()).toList();
    if (wrong.isEmpty()) {
      recorded.reset(item.name());
    } else if (recorded.tryAcquire(item.name(), now)) {
      changes.refuse(intent(item), sentence(delegated, wrong));
    }
  }

  /// Nothing to configure or check, so this is decided once.
  private void leave(GrowthItem item, GrowthDecision.Delegated delegated) throws IOException {
    if (left.add(item.uuid()) && lastDone(item, DELEGATE).isEmpty()) {
      changes.skip(intent(item, DELEGATE), delegated.reason());
    }
  }

  private void tell(
      GrowthItem item,
      GrowthDecision.Delegated delegated,
      Pool.SelfExtension rule,
      Instant now,
      RunReport.Builder report)
      throws IOException {

    var result =
        report.add(
            item.name(),
            changes.attempt(
                host.system(),
                intent(item, DELEGATE),
                new Change.SetSelfExtension(item.uuid(), rule),
                "its rule leaves it to its system, which is to extend it by %d %% when it is %d %% full"
                    .formatted(rule.stepPercent(), rule.thresholdPercent())));
    if (result.isGood()) {
      pauses.remove(item.name());
      judge(item, Trouble.Kind.AUTOEXTEND_MISCONFIGURED, delegated, List.of(), now);
    } else {
      told.reset(item.uuid()); // it is told again after a while, as whatever has failed
      pause(item, now);
      judge(item, Trouble.Kind.AUTOEXTEND_MISCONFIGURED, delegated, List.of(result.words()), now);
    }
  }

  private void judge(
      GrowthItem item,
      Trouble.Kind kind,
      GrowthDecision.Delegated delegated,
      List<String> wrong,
      Instant now) {
    if (wrong.isEmpty()) {
      troubles.clear(host.name(), kind, item.name());
    } else {
      troubles.report(host.name(), kind, item.name(), sentence(delegated, wrong), now);
    }
  }

  private static String sentence(GrowthDecision.Delegated delegated, List<String> wrong) {
    return "%s: %s".formatted(delegated.reason(), String.join("; ", wrong));
  }

  /// Warns early that the next step would not fit.
  private void judgeRoom(GrowthItem item, Instant now) {
    if (item.decideWhenFull(now) instanceof GrowthDecision.Blocked blocked
        && blocked.missingBytes() > 0
        && item.settings().spareDevices().isEmpty()) {
      troubles.report(
          host.name(),
          Trouble.Kind.GROUP_CANNOT_EXTEND,
          item.name(),
          "when %s is full it cannot grow: %s"
              .formatted(item.name(), String.join(", or ", blocked.help())),
          now);
    } else {
      troubles.clear(host.name(), Trouble.Kind.GROUP_CANNOT_EXTEND, item.name());
    }
  }

  /// Finishes the growth of a volume that is larger than its file system.
  private void finishFileSystem(GrowthItem item, Instant now, RunReport.Builder report)
      throws IOException {
    if (!isSuspicious(item)) {
      halfGrown.remove(item.name());
      return;
    }
    if (!suspected.tryAcquire(item.name(), now)) {
      return;
    }
    try {
      var change = new Change.GrowFileSystem(item.uuid());
      if (host.system().plan(change).isEmpty()
          || act(item, change, reasonToFinish(item), now, report).isGood()) {
        halfGrown.remove(item.name());
      } else {
        halfGrown.add(item.name());
      }
    } catch (StorageFailure failure) {
      halfGrown.add(item.name());
      troubles.report(
          host.name(),
          Trouble.Kind.EXTENSION_FAILED,
          item.name(),
          "%s, and %s".formatted(reasonToFinish(item), failure.getMessage()),
          now);
    }
  }

  private static boolean isSuspicious(GrowthItem item) {
    var gap = item.facts().sizeBytes() - item.facts().usage().sizeBytes();
    return growsFileSystem(item) && gap > item.facts().sizeBytes() / SUSPICIOUS_PART;
  }

  private static boolean growsFileSystem(GrowthItem item) {
    return item.facts().target() == GrowthTarget.FILE_SYSTEM
        && item.withFileSystem() == Change.WithFileSystem.GROW;
  }

  private static String reasonToFinish(GrowthItem item) {
    return item.name() + " is larger than its file system";
  }
}
