package io.lumeo.agent.runs;

import static io.lumeo.problem.ProblemCode.AUTO_EXTEND_BEYOND_LIMIT;
import static io.lumeo.problem.ProblemCode.EXTENSION_FAILED;
import static io.lumeo.problem.ProblemCode.GROUP_CANNOT_EXTEND;
import static io.lumeo.problem.ProblemCode.POOL_NOT_MONITORED;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.audit.AuditIndex;
import io.lumeo.audit.AuditQuery;
import io.lumeo.audit.AuditRecord;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.JobActionResult;
import io.lumeo.configuration.settings.GrowthSettings;
import io.lumeo.policies.AutoExtendDecision;
import io.lumeo.policies.AutoExtendTargetKind;
import io.lumeo.problem.ProblemCode;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.property.AutoExtend;
import io.lumeo.storage.property.PropertyTable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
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
/// the configuration. Not thread-safe.
///
/// It runs at every poll. So an obstacle is recorded when it is first met and then once an hour,
/// and a failed extension is tried again after a pause that doubles.
public final class AutoExtendRun {
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(10);

  /// A file system smaller than its volume by more than this part suggests an interrupted growth.
  /// File system overhead is less than that.
  private static final int SUSPICIOUS_PART = 10;

  /// The time before snapshots yield again to a volume whose extension then failed.
  private static final Duration YIELD_PAUSE = Duration.ofDays(1);

  private static final String PURGE = "snapshot.purge";
  private static final String FILL = "grow.fill";
  private static final String DELEGATE = "grow.delegate";

  /// The problem kinds of growth.
  private static final Set<ProblemCode> CODES =
      Set.of(EXTENSION_FAILED, GROUP_CANNOT_EXTEND, POOL_NOT_MONITORED, AUTO_EXTEND_BEYOND_LIMIT);

  private final JobRunContext context;
  private final Backoff backoff;
  private final SpareDeviceSelector spares;
  private final HourlyRateLimiter recorded = new HourlyRateLimiter();
  private final HourlyRateLimiter suspected = new HourlyRateLimiter();

  /// Limits how often self-extension is configured, by the pool's uuid.
  private final HourlyRateLimiter configured = new HourlyRateLimiter();

  /// The uuids of the snapshot stores whose extension is known to be delegated to their storage
  /// system.
  private final Set<String> left = new HashSet<>();

  /// Volumes whose file system could not be grown yet.
  private final Set<String> halfGrown = new HashSet<>();

  /// The volume sizes to which file systems were grown, by uuid. Only some drivers can tell whether
  /// a file system fills its volume.
  private final Map<String, Long> filledBytes = new HashMap<>();

  /// The report and start of the current or last run.
  private JobRunReport report = new JobRunReport();

  private Instant now = Instant.EPOCH;

  /// How many objects that run refused to extend despite enough free space.
  private int forbidden;

  public AutoExtendRun(JobRunContext context) {
    this.context = context;
    this.backoff = new Backoff(context.state().time(), MAX_BACKOFF);
    this.spares = new SpareDeviceSelector(context.host());
  }

  /// Extends everything that has to grow.
  ///
  /// @param inventory with the latest usage
  /// @throws IOException if something cannot be recorded; it is not done then
  public JobRunReport run(Inventory inventory) throws IOException, InterruptedException {
    report = new JobRunReport();
    now = context.now();
    forbidden = 0;
    var items = items(inventory, context.configuration().growth());
    for (var item : items) {
      if (!backoff.pause(item.name()).isPositive()) {
        run(item, inventory);
      }
    }
    filledBytes
        .keySet()
        .retainAll(items.stream().map(AutoExtendCandidate::uuid).collect(Collectors.toSet()));
    // A snapshot that could not be extended has been deleted, or a rule taken away.
    var names = items.stream().map(AutoExtendCandidate::name).collect(Collectors.toSet());
    context.state().problems().clearMissing(context.name(), CODES, names);
    backoff.keepOnly(names);
    recorded.keepOnly(names);
    return report;
  }

  /// Whether growth in the last run was blocked only by lack of space, which is worth more frequent
  /// polls. Growth that a rule forbids does not count.
  public boolean isWaiting() {
    return report.lines().size() > forbidden;
  }

  private List<AutoExtendCandidate> items(Inventory inventory, List<GrowthSettings> rules) {
    return AutoExtendCandidate.of(context, inventory, rules);
  }

  private void run(AutoExtendCandidate item, Inventory inventory)
      throws IOException, InterruptedException {
    var polled = item.decide(now);
    if (polled instanceof AutoExtendDecision.NoAction
        || polled instanceof AutoExtendDecision.Delegated) {
      execute(item, polled);
      return;
    }
    var current = inventory;
    var found = Optional.of(item);
    if (!context.isDry()
        && (report.mayHaveChanged() || !(polled instanceof AutoExtendDecision.Blocked))) {
      // A poll has only the usage. The volume group's free space may be minutes old, and
      // auto-extend may have been enabled since.
      try {
        current = context.system().inventory();
        found = reload(item, current);
      } catch (StorageException failure) {
        if (report.mayHaveChanged()) {
          report.add(item.name(), new JobActionResult.Failed(failure.getMessage(), false));
          return;
        }
        // Continue with the poll's figures: the plan then records what is wrong.
      }
    }
    if (found.isPresent()) {
      var lastGrownAt = lastDone(item, item.verb()).map(AuditRecord::time).orElse(null);
      var decision =
          item.settings().spareDevices().isEmpty()
              ? found.get().withHistoryAndSpares(lastGrownAt, List.of()).decide(now)
              : spares.decide(found.get(), current, lastGrownAt, now);
      if (!freeSpace(found.get(), current, decision)) {
        execute(found.get(), decision);
      } else if (!context.isDry()) {
        run(item, inventory);
      }
    }
  }

  /// Deletes one snapshot, if [ClassicSnapshotRotation] offers any, so that an object can grow.
  private boolean freeSpace(
      AutoExtendCandidate item, Inventory inventory, AutoExtendDecision decision)
      throws IOException {
    if (!item.lacksSpace(decision)) {
      return false;
    }
    var rotation = new ClassicSnapshotRotation(context, inventory);
    var other =
        item.facts().target() == AutoExtendTargetKind.SNAPSHOT_STORE
            ? rotation.forGrowth(inventory.volume(item.uuid()).orElseThrow())
            : rotation.forLiveData(item);
    return other.isPresent() && delete(item, other.get(), decision.reason(), false);
  }

  /// Purges a snapshot. Success is not yet an extension, so it ends neither the backoff nor the
  /// problem.
  ///
  /// @param isLast whether it is the last that yields to `item`, which the record then targets too
  private boolean delete(AutoExtendCandidate item, Volume snapshot, String reason, boolean isLast)
      throws IOException {
    var intent =
        intent(item, PURGE)
            .withTargets(isLast ? List.of(snapshot.uuid(), item.uuid()) : List.of(snapshot.uuid()))
            .withName(snapshot.name());
    var change = new Change.Delete(snapshot.uuid(), VolumeTags.isInTrash(snapshot.tags()));
    var result = context.attempt(intent, change, reason);
    if (result.isSuccess()) {
      report.add(item.name(), result);
    } else {
      reportFailure(item, recordResult(item, result), reason);
    }
    return result.isSuccess();
  }

  private Optional<AutoExtendCandidate> reload(AutoExtendCandidate item, Inventory inventory) {
    return items(inventory, List.of(item.settings())).stream()
        .filter(other -> other.name().equals(item.name()))
        .findFirst();
  }

  private Optional<AuditRecord> lastDone(AutoExtendCandidate item, String verb) {
    var query =
        new AuditQuery(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(verb),
            Optional.of(item.uuid()),
            Optional.of(AuditResult.DONE),
            1);
    return AuditIndex.view(context.state().database()).find(query).stream().findFirst();
  }

  private void execute(AutoExtendCandidate item, AutoExtendDecision decision)
      throws IOException, InterruptedException {
    switch (decision) {
      case AutoExtendDecision.NoAction _ -> {
        context.resolve(POOL_NOT_MONITORED, item.name());
        context.resolve(AUTO_EXTEND_BEYOND_LIMIT, item.name());
        backoff.succeeded(item.name());
        recorded.reset(item.name());
        context.report(GROUP_CANNOT_EXTEND, item.name(), lowSpaceWarning(item));
        finishFileSystem(item);
        if (!halfGrown.contains(item.name())) {
          context.resolve(EXTENSION_FAILED, item.name());
        }
      }
      case AutoExtendDecision.Grow grow -> extend(item, grow);
      case AutoExtendDecision.AddDevices add -> addDevices(item, add);
      case AutoExtendDecision.Blocked blocked -> {
        if (!resumeInterruptedGrowth(item)) {
          blocked(item, blocked);
        }
      }
      case AutoExtendDecision.Delegated delegated -> delegated(item, delegated);
    }
  }

  /// A volume is not extended until its file system fills it. Otherwise one that cannot grow would
  /// use up the group step by step.
  private void extend(AutoExtendCandidate item, AutoExtendDecision.Grow grow)
      throws IOException, InterruptedException {
    if (item.growsFileSystem() && !isFilled(item)) {
      var reason =
          ("%s; the file system must first grow to the current size of volume %s before the"
                  + " volume is extended")
              .formatted(grow.reason(), item.name());
      if (!fill(item, reason) || context.isDry() || !stillNeedsGrowth(item)) {
        return;
      }
    }
    if (item.yielding().isEmpty()) {
      resize(item, grow);
      return;
    }
    if (hasYieldedInVain(item)) {
      var reason =
          "%s; the last extension failed after its snapshots were deleted, so they yield only once a day"
              .formatted(grow.reason());
      var help = "find the cause in the audit log, then delete the snapshots to retry at once";
      blocked(item, new AutoExtendDecision.Blocked(0, reason, List.of(help)));
      return;
    }
    var reason = grow.reason() + "; snapshot.onOriginGrowth is 'delete'";
    var snapshots = item.yielding().stream().sorted(ClassicSnapshotRotation.OLDEST_FIRST).toList();
    for (var snapshot : snapshots) {
      if (!delete(item, snapshot, reason, snapshot.equals(snapshots.getLast()))) {
        return;
      }
    }
    if (!context.isDry()) { // the system cannot plan the extension while the snapshots exist
      resize(item, grow);
      replaceSnapshots(item);
    }
  }

  /// Whether a volume recently lost all its snapshots without being extended. The audit log keeps
  /// this across restarts.
  private boolean hasYieldedInVain(AutoExtendCandidate item) {
    long extended = lastDone(item, item.verb()).map(AuditRecord::sequence).orElse(0L);
    return lastDone(item, PURGE)
        .filter(it -> it.sequence() > extended)
        .filter(it -> !it.time().isAfter(now) && it.time().plus(YIELD_PAUSE).isAfter(now))
        .isPresent();
  }

  /// Runs the policies whose snapshots have yielded, so that the volume does not stay unprotected
  /// until their next scheduled runs.
  private void replaceSnapshots(AutoExtendCandidate item) throws IOException, InterruptedException {
    var policies =
        item.yielding().stream()
            .flatMap(it ->
                ClassicSnapshotRotation.policyOf(it, context.configuration().policies()).stream())
            .distinct()
            .map(ResolvedPolicy::of)
            .toList();
    for (var policy : policies) {
      try {
        var inventory = context.system().basicInventory();
        var volumes =
            policy.volumes(context.name(), inventory).stream()
                .map(Volume::uuid)
                .filter(uuid -> policy.settings().together() || uuid.equals(item.uuid()))
                .toList();
        var created =
            new SnapshotPolicyRun(context, policy, context.now().truncatedTo(ChronoUnit.SECONDS))
                .run(volumes, inventory);
        created.lines().forEach(line -> report.add(line.object(), line.result()));
        if (created.result() != JobRunRecord.Result.DONE) {
          context.report(ProblemCode.SNAPSHOT_RUN_FAILED, policy.id(), created.detail());
        }
      } catch (StorageException failure) {
        report.add(item.name(), new JobActionResult.Failed(failure));
        context.report(ProblemCode.SNAPSHOT_RUN_FAILED, policy.id(), failure.getMessage());
      }
    }
  }

  private void resize(AutoExtendCandidate item, AutoExtendDecision.Grow grow) throws IOException {
    var result =
        context.attempt(intent(item, item.verb()), item.change(grow.toBytes()), grow.reason());
    if (result.isSuccess() && item.growsFileSystem()) {
      filledBytes.put(item.uuid(), grow.toBytes());
    } else if (wasExtendedConcurrently(item, result)) {
      result =
          new JobActionResult.Done(PlanOutcome.Result.UNCHANGED, "it was extended in the meantime");
    }
    reportFailure(item, recordResult(item, result), grow.reason());
  }

  /// Whether an object has grown although the attempt changed nothing, because the storage system
  /// or an administrator extended it first. The next poll decides whether that was enough.
  private boolean wasExtendedConcurrently(AutoExtendCandidate item, JobActionResult result) {
    boolean changedNothing =
        result instanceof JobActionResult.Refused
            || (result instanceof JobActionResult.Failed failed && !failed.uncertain());
    try {
      return changedNothing
          && reload(item, context.system().inventory())
              .filter(it -> it.facts().sizeBytes() > item.facts().sizeBytes())
              .isPresent();
    } catch (StorageException unknown) {
      return false; // the attempt's own error is reported
    }
  }

  /// Whether growing the file system added nothing, because it already filled its volume.
  private boolean stillNeedsGrowth(AutoExtendCandidate item) {
    try {
      return reload(item, context.system().inventory())
          .filter(it -> it.facts().usage().sizeBytes() <= item.facts().usage().sizeBytes())
          .isPresent();
    } catch (StorageException failure) {
      report.add(item.name(), new JobActionResult.Failed(failure.getMessage(), false));
      return false;
    }
  }

  /// Grows a file system to the size of its volume. This is no extension, and starts no cool-down.
  private boolean fill(AutoExtendCandidate item, String reason) throws IOException {
    boolean isDone = act(item, FILL, new Change.GrowFileSystem(item.uuid()), reason);
    if (isDone) {
      filledBytes.put(item.uuid(), item.facts().sizeBytes());
    }
    return isDone;
  }

  private boolean wasFilled(AutoExtendCandidate item) {
    return filledBytes.getOrDefault(item.uuid(), 0L) == item.facts().sizeBytes();
  }

  /// Whether its file system is known to fill a volume.
  private boolean isFilled(AutoExtendCandidate item) {
    try {
      return wasFilled(item)
          || context.system().plan(new Change.GrowFileSystem(item.uuid())).isEmpty();
    } catch (StorageException unknown) {
      return false; // the attempt to grow it reports and audits the error
    }
  }

  /// Makes a change, reports a failure as a problem, and returns whether it succeeded.
  private boolean act(AutoExtendCandidate item, String verb, Change change, String reason)
      throws IOException {
    var result = attempt(item, verb, change, reason);
    reportFailure(item, result, reason);
    return result.isSuccess();
  }

  /// Opens the problem of a failed extension, or resolves it after a success.
  private void reportFailure(AutoExtendCandidate item, JobActionResult result, String reason) {
    var failure = result.isSuccess() ? null : "%s; %s".formatted(reason, result.message());
    context.report(EXTENSION_FAILED, item.name(), failure);
  }

  private JobActionResult attempt(
      AutoExtendCandidate item, String verb, Change change, String reason) throws IOException {
    return recordResult(item, context.attempt(intent(item, verb), change, reason));
  }

  private JobActionResult recordResult(AutoExtendCandidate item, JobActionResult result) {
    report.add(item.name(), result);
    if (result.isSuccess()) {
      backoff.succeeded(item.name());
    } else {
      backoff.failed(item.name(), result.message());
    }
    return result;
  }

  private AuditIntent intent(AutoExtendCandidate item, String verb) {
    var actor = "growth:" + item.settings().name();
    return new AuditIntent(actor, "poll", verb, context.name(), List.of(item.uuid()), item.name());
  }

  /// Adds the spare devices to the volume group, then decides again from the host's new state.
  private void addDevices(AutoExtendCandidate item, AutoExtendDecision.AddDevices add)
      throws IOException, InterruptedException {
    if (!act(item, item.verb(), new Change.AddDevices(item.group(), add.devices()), add.reason())
        || context.isDry()) {
      return;
    }
    try {
      var reload = reload(item, context.system().inventory());
      if (reload.isPresent() && reload.get().decide(now) instanceof AutoExtendDecision.Grow grow) {
        extend(reload.get(), grow);
      }
    } catch (StorageException failure) {
      report.add(item.name(), new JobActionResult.Failed(failure.getMessage(), false));
    }
  }

  /// An interrupted extension may have taken the last step and left it unused.
  ///
  /// @return whether the file system has grown
  private boolean resumeInterruptedGrowth(AutoExtendCandidate item) throws IOException {
    return item.facts().health().isOk()
        && finishFileSystem(item)
        && (context.isDry() || !stillNeedsGrowth(item));
  }

  private void blocked(AutoExtendCandidate item, AutoExtendDecision.Blocked blocked)
      throws IOException {
    forbidden += blocked.missingBytes() == 0 ? 1 : 0;
    var help = new ArrayList<>(blocked.suggestions());
    if (blocked.missingBytes() > 0 && !item.yielding().isEmpty()) {
      help.add("lower snapshot.store or retention.minKeep, for which space is set aside");
    }
    var reason = blocked.reason() + (help.isEmpty() ? "" : "; " + String.join(", or ", help));
    // The problem of a half-grown volume already says why its file system cannot grow.
    if (!halfGrown.contains(item.name()) || !item.facts().health().isOk()) {
      context.report(EXTENSION_FAILED, item.name(), reason);
    }
    refuse(item, reason);
    report.add(item.name(), new JobActionResult.Refused(reason));
  }

  private void refuse(AutoExtendCandidate item, String reason) throws IOException {
    if (recorded.tryAcquire(item.name(), now)) {
      context.refuse(intent(item, item.verb()), reason);
    }
  }

  /// Configures the system's own extension, then only monitors it.
  private void delegated(AutoExtendCandidate item, AutoExtendDecision.Delegated delegated)
      throws IOException {
    // The system extends it now, so Lumeo's earlier failure no longer matters.
    context.resolve(EXTENSION_FAILED, item.name());
    context.resolve(GROUP_CANNOT_EXTEND, item.name());
    if (item.facts().target() == AutoExtendTargetKind.SNAPSHOT_STORE) {
      // Nothing to configure or check, so this is recorded once.
      if (left.add(item.uuid()) && lastDone(item, DELEGATE).isEmpty()) {
        context.state().changes().skip(intent(item, DELEGATE), delegated.reason());
      }
      return;
    }
    // If the setting did not take effect, repeat it, but not at every poll.
    if (delegated.settingsToApply() != null && configured.tryAcquire(item.uuid(), now)) {
      configureAutoExtend(item, delegated, delegated.settingsToApply());
      return;
    }
    if (configured.wasAcquiredAt(item.uuid(), now)) {
      return; // the known pool state predates the new settings
    }
    context.report(
        POOL_NOT_MONITORED, item.name(), describeProblems(delegated, delegated.warnings()));
    context.report(
        AUTO_EXTEND_BEYOND_LIMIT,
        item.name(),
        describeProblems(delegated, delegated.exceededLimits()));
    var wrong =
        describeProblems(
            delegated,
            Stream.concat(delegated.warnings().stream(), delegated.exceededLimits().stream())
                .toList());
    if (wrong == null) {
      recorded.reset(item.name());
    } else {
      refuse(item, wrong);
    }
  }

  private void configureAutoExtend(
      AutoExtendCandidate item, AutoExtendDecision.Delegated delegated, Pool.AutoExtendRule rule)
      throws IOException {
    var reason =
        "delegated to the storage system, which extends it by %d %% when it is %d %% full"
            .formatted(rule.stepPercent(), rule.thresholdPercent());
    var result =
        attempt(
            item,
            DELEGATE,
            Change.SetProperties.of(item.uuid(), PropertyTable.AUTO_EXTEND, AutoExtend.of(rule)),
            reason);
    if (result.isSuccess()) {
      context.resolve(POOL_NOT_MONITORED, item.name());
    } else {
      configured.reset(item.uuid()); // the settings are applied again after the backoff
      context.report(
          POOL_NOT_MONITORED, item.name(), describeProblems(delegated, List.of(result.message())));
    }
  }

  private static @Nullable String describeProblems(
      AutoExtendDecision.Delegated delegated, List<String> wrong) {
    return wrong.isEmpty()
        ? null
        : "%s: %s".formatted(delegated.reason(), String.join("; ", wrong));
  }

  /// An early warning that the next step would not fit, or null.
  private @Nullable String lowSpaceWarning(AutoExtendCandidate item) {
    return item.decideWhenFull(now) instanceof AutoExtendDecision.Blocked blocked
            && blocked.missingBytes() > 0
            && item.settings().spareDevices().isEmpty()
        ? "when %s is full it cannot grow: %s"
            .formatted(item.name(), String.join(", or ", blocked.suggestions()))
        : null;
  }

  /// Finishes the growth of a volume that is larger than its file system.
  ///
  /// @return whether the file system may now be larger than `item` says
  private boolean finishFileSystem(AutoExtendCandidate item) throws IOException {
    var gap = item.facts().sizeBytes() - item.facts().usage().sizeBytes();
    if (!item.growsFileSystem()
        || wasFilled(item)
        || gap <= item.facts().sizeBytes() / SUSPICIOUS_PART) {
      halfGrown.remove(item.name());
      return false;
    }
    if (!suspected.tryAcquire(item.name(), now)) {
      return false;
    }
    var reason = item.name() + " is larger than its file system";
    var change = new Change.GrowFileSystem(item.uuid());
    halfGrown.add(item.name());
    try {
      if (context.system().plan(change).isEmpty() || fill(item, reason)) {
        halfGrown.remove(item.name());
        return true;
      }
    } catch (StorageException failure) {
      context.report(
          EXTENSION_FAILED, item.name(), "%s, and %s".formatted(reason, failure.getMessage()));
    }
    return false;
  }
}
