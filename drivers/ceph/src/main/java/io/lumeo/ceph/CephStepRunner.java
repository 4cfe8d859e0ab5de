package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Busy;
import io.lumeo.block.StorageException.TimedOut;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanStepRunner;
import io.lumeo.storage.plan.StepFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Runs the steps of one Ceph plan. Not thread-safe.
///
/// Listing a namespace opens every image in it. A new plan, which was just revalidated, therefore
/// relies on exit statuses and lists only after a failure. A resumed plan, or one whose
/// [RbdNamespaceLease] has expired, lists before every step.
final class CephStepRunner implements PlanStepRunner<CephPlanStep> {
  /// A little longer than the limit in the step itself.
  private static final Duration GROUP_SNAPSHOT_TIMEOUT = Duration.ofMinutes(1);

  /// The maximum number of attempts to read a step's images under a fresh lease.
  private static final int MAX_READ_ATTEMPTS = 3;

  private final CephClient client;
  private final CephStateReader reader;
  private final RbdImageLocationCache locations;
  private final OsdMap map;
  private final ExecutablePlan<CephPlanStep> draft;
  private final List<RbdNamespaceLease> leases;
  private final boolean isResumed;
  private final List<String> effects = new ArrayList<>();

  /// Keyed by namespace uuid.
  private final Map<String, RbdNamespaceListing> listings = new LinkedHashMap<>();

  private boolean isStale;

  /// @param seen the plan's namespaces, read under its locks
  /// @param leases empty if the plan needs none
  CephStepRunner(
      CephClient client,
      CephStateReader reader,
      RbdImageLocationCache locations,
      OsdMap map,
      List<RbdNamespaceListing> seen,
      ExecutablePlan<CephPlanStep> draft,
      List<RbdNamespaceLease> leases,
      boolean isResumed) {
    this.client = client;
    this.reader = reader;
    this.locations = locations;
    this.map = map;
    this.draft = draft;
    this.leases = leases;
    this.isResumed = isResumed;
    this.isStale = isResumed;
    seen.forEach(listing -> listings.put(listing.namespace().uuid(), listing));
  }

  @Override
  public void refresh() throws StorageException {
    for (var entry : listings.entrySet()) {
      entry.setValue(locations.list(map, entry.getValue().namespace()));
    }
  }

  /// Rereads a step's images until a read completes under fresh leases, since a [#refresh] may have
  /// outlasted them. No other Lumeo instance can then change them before the step starts.
  private void refreshUnderLease(CephPlanStep step) throws StorageException {
    var seen =
        step.targets().stream()
            .map(CephPlanStep.Target::namespace)
            .distinct()
            .map(this::listing)
            .toList();
    var items = affectedItems(step);
    for (int attempt = 0; attempt < MAX_READ_ATTEMPTS; attempt++) {
      for (var listing : seen) {
        var own = items.stream().filter(it -> it.namespace().equals(listing.namespace())).toList();
        listings.put(listing.namespace().uuid(), reader.refresh(map, listing, own));
      }
      if (!renew()) {
        return;
      }
    }
    throw new TimedOut(
        "Ceph is responding too slowly to change '%s' before the lock expires; try again"
            .formatted(step.path()));
  }

  /// Returns the existing items that a step creates or changes.
  private List<RbdVolume> affectedItems(CephPlanStep step) {
    if (!step.key().isEmpty()) {
      return find(step).stream().toList();
    }
    var items = new ArrayList<RbdVolume>();
    step.targets().forEach(it -> listing(it.namespace()).byPath(it.path()).ifPresent(items::add));
    if (step.action() == CephPlanStep.Action.RENAME) {
      published(step).ifPresent(items::add);
    }
    return items;
  }

  /// Returns the item with the step's new name, if this plan created it.
  private Optional<RbdVolume> published(CephPlanStep rename) {
    var uuids =
        draft.steps().stream()
            .filter(it ->
                it.action() == CephPlanStep.Action.LABEL && it.targets().equals(rename.targets()))
            .flatMap(it -> RbdVolumeLabel.fromJson(it.value()).map(RbdVolumeLabel::uuid).stream())
            .toList();
    return listing(rename).byPath(rename.value()).filter(it -> uuids.contains(it.uuid()));
  }

  /// Renews the leases and returns whether any had to be reacquired.
  private boolean renew() throws StorageException {
    boolean wasOld = false;
    for (var lease : leases) {
      wasOld |= lease.renew();
    }
    return wasOld;
  }

  private RbdNamespaceListing listing(String namespace) {
    return Objects.requireNonNull(listings.get(namespace));
  }

  private RbdNamespaceListing listing(CephPlanStep step) {
    return listing(step.namespace());
  }

  @Override
  public boolean isRerunOnResume(CephPlanStep step) {
    return step.action() == CephPlanStep.Action.ROLL_BACK
        || step.action() == CephPlanStep.Action.REPEATABLE;
  }

  @Override
  public boolean isReversible(CephPlanStep step) {
    return !step.undo().isEmpty();
  }

  @Override
  public boolean mustComplete(CephPlanStep step) {
    return step.action() == CephPlanStep.Action.ROLL_BACK
        || step.action() == CephPlanStep.Action.SHRINK
        || isPartiallyRemoved(step);
  }

  /// An image whose removal was interrupted cannot be opened, only removed again.
  private boolean isPartiallyRemoved(CephPlanStep step) {
    return step.action() == CephPlanStep.Action.REMOVE
        && listing(step).unreadable().contains(step.path());
  }

  @Override
  public boolean isDone(CephPlanStep step) {
    var item = find(step);
    return switch (step.action()) {
      case CREATE -> item.isPresent();
      case LABEL ->
          item.filter(it -> Json.writeString(it.label()).equals(step.value())).isPresent();
      case RENAME ->
          step.key().isEmpty()
              ? item.isEmpty() && published(step).isPresent()
              : item.filter(it -> it.path().equals(step.value())).isPresent();
      case EXTEND, SHRINK ->
          item.filter(it -> it.sizeBytes() == Long.parseLong(step.value())).isPresent();
      case PROTECT ->
          item.filter(it ->
                  it.tags().contains(RbdVolume.PROTECTED) == Boolean.parseBoolean(step.value()))
              .isPresent();
      case RESTORE -> item.filter(it -> !it.image().inRbdTrash()).isPresent();
      case REMOVE -> item.isEmpty() && !listing(step).mayBeUnlisted(step.path());
      // The consistency of a snapshot group can be verified only when it is taken.
      case GROUP_SNAPSHOT, ROLL_BACK, REPEATABLE -> false;
    };
  }

  @Override
  public boolean hasVisibleEffect(CephPlanStep step) {
    return step.action() == CephPlanStep.Action.GROUP_SNAPSHOT
        ? !affectedItems(step).isEmpty()
        : mustComplete(step) || isDone(step);
  }

  private Optional<RbdVolume> find(CephPlanStep step) {
    return step.key().isEmpty()
        ? listing(step).byPath(step.path())
        : listing(step).byKey(step.key());
  }

  @Override
  public boolean isObsolete() {
    var steps = draft.steps().stream().filter(step -> !step.key().isEmpty()).toList();
    return !steps.isEmpty()
        && steps.stream()
            .allMatch(step -> listing(step).unreadable().isEmpty() && find(step).isEmpty());
  }

  /// Commands use names, which may now refer to another image. The image may also be held or in
  /// use.
  @Override
  public Optional<String> blockingReason(CephPlanStep step) throws StorageException {
    isStale |= renew();
    if (!isStale || step.key().isEmpty()) {
      return Optional.empty();
    }
    refresh();
    refreshUnderLease(step);
    var item =
        find(step)
            .filter(
                it -> step.action() == CephPlanStep.Action.LABEL || it.path().equals(step.path()));
    if (item.isEmpty()) {
      return isPartiallyRemoved(step)
          ? Optional.empty()
          : Optional.of("'%s' was renamed or removed".formatted(step.path()));
    }
    if (hasConflictingChange(step, item.get()) && !isSuperseded(step)) {
      return Optional.of("'%s' has changed since the plan was created".formatted(step.path()));
    }
    if (step.action() == CephPlanStep.Action.REMOVE && VolumeTags.isHeld(item.get().tags())) {
      return Optional.of("'%s' now has a hold".formatted(step.path()));
    }
    if (mustComplete(step) && !reader.watchers(item.get()).isEmpty()) {
      return Optional.of("'%s' is in use".formatted(step.path()));
    }
    return Optional.empty();
  }

  /// Whether another process changed state that the step overwrites or relies on.
  private boolean hasConflictingChange(CephPlanStep step, RbdVolume item) {
    return switch (step.action()) {
      case LABEL ->
          !List.of(step.value(), step.undo().getLast()).contains(Json.writeString(item.label()));
      case SHRINK -> step.value().equals("0") && !item.label().hidden();
      case ROLL_BACK ->
          listing(step)
              .byKey(step.value())
              .filter(it -> spec(step, it.path()).equals(step.arguments().getLast()))
              .isEmpty();
      default -> false;
    };
  }

  /// The last step of a copy hides the receiving image. If that image is already receiving the next
  /// copy, the first must not be rolled back.
  private boolean isSuperseded(CephPlanStep step) {
    return step.action() == CephPlanStep.Action.LABEL
        && step.value().equals(Json.writeString(RbdVolumeLabel.forHiddenImage(null)))
        && find(step).filter(it -> hasConflictingChange(step, it)).isPresent();
  }

  @Override
  public void run(CephPlanStep step, ProgressMonitor progress)
      throws StepFailedException, StorageException {
    if (isSuperseded(step)) {
      return;
    }
    if (isResumed && step.action() == CephPlanStep.Action.ROLL_BACK) {
      takeSafetySnapshot(step);
    }
    var command = command(step, step.arguments());
    if (step.action() == CephPlanStep.Action.GROUP_SNAPSHOT) {
      command = command.withTimeout(GROUP_SNAPSHOT_TIMEOUT).withInput(snapshots(step));
    }
    var result = client.run(command);
    if (!result.succeeded()) {
      throw new StepFailedException(client.toFailure(command, result));
    }
    if (step.action() == CephPlanStep.Action.GROUP_SNAPSHOT) {
      verifyConsistent(step);
    } else if (step.action() == CephPlanStep.Action.REMOVE && !step.key().isEmpty()) {
      removeLabel(listing(step), step.key());
    }
  }

  /// Returns an option and a spec per snapshot. The `rbd-nbd` hook must not refreeze a frozen file
  /// system.
  private String snapshots(CephPlanStep step) {
    int frozen = Integer.parseInt(step.value());
    return IntStream.range(0, step.targets().size())
        .mapToObj(i ->
            (i < frozen ? "--skip-quiesce\n" : "--no-progress\n")
                + spec(step.targets().get(i))
                + "\n")
        .collect(Collectors.joining());
  }

  /// The rollback may have completed after Lumeo exited, and the image may have been used since.
  private void takeSafetySnapshot(CephPlanStep step) throws StorageException {
    var path = step.path() + "@lumeo-before-finish-" + new PlanId(draft.plan().id()).shortId();
    if (listing(step).byPath(path).isEmpty()) {
      client.expectSuccess(
          HostCommand.of(client.rbd("snap", "create", "--no-progress", spec(step, path))));
    }
    effects.add(
        "the image's content from before the resumed rollback is kept in %s"
            .formatted(spec(step, path)));
  }

  private void verifyConsistent(CephPlanStep step) throws StepFailedException, StorageException {
    int last = step.targets().size() - 1;
    for (var target :
        step.targets().subList(Math.min(Integer.parseInt(step.value()), last), last)) {
      var names = target.path().split("@", 2);
      if (!reader.isUnchangedSince(
          listing(target.namespace()).namespace(), names[0], names[1], true)) {
        throw new StepFailedException(
            new Busy(
                ("'%s' was written while the snapshots were taken, so they are"
                        + " inconsistent; freeze its file system on the client, for example with a"
                        + " policy hook")
                    .formatted(names[0])));
      }
    }
  }

  /// Ids are never reused, so a leftover label is harmless. A full pool would block.
  private void removeLabel(RbdNamespaceListing listing, String key) throws StorageException {
    var namespace = listing.namespace();
    boolean isLabeled =
        listing.byKey(key).filter(item -> !item.label().equals(RbdVolumeLabel.NONE)).isPresent();
    if (isLabeled && !namespace.pool().isFull()) {
      var _ =
          client.run(
              HostCommand.of(client.rados(namespace, "rmomapkey", RbdVolumeLabel.OBJECT, key)));
    }
  }

  /// Keeps created volumes that have since received a hold.
  @Override
  public void rollBack(CephPlanStep step) throws StorageException {
    refreshUnderLease(step);
    var free = affectedItems(step).stream().filter(it -> !VolumeTags.isHeld(it.tags())).toList();
    if (step.action() == CephPlanStep.Action.GROUP_SNAPSHOT) {
      for (var snapshot : free) {
        client.expectSuccess(
            HostCommand.of(
                Stream.concat(step.undo().stream(), Stream.of(snapshot.spec())).toList()));
      }
    } else if (hasVisibleEffect(step) && (!step.key().isEmpty() || !free.isEmpty())) {
      client.expectSuccess(command(step, step.undo()));
    }
  }

  private HostCommand command(CephPlanStep step, List<String> arguments) throws StorageException {
    var line = new ArrayList<>(arguments);
    if (line.contains(CephPlanStep.NEW_KEY)) {
      line.set(line.indexOf(CephPlanStep.NEW_KEY), keyOfNew(step));
    }
    return switch (step.action()) {
      case REMOVE, EXTEND, SHRINK, ROLL_BACK, REPEATABLE ->
          HostCommand.of(line).withTimeout(CephClient.LONG_TIMEOUT);
      default -> HostCommand.of(line);
    };
  }

  private String keyOfNew(CephPlanStep step) throws StorageException {
    var names = step.path().split("@", 2);
    var id = client.queryJson(client.rbd("info", spec(step, names[0]))).at("id").text();
    if (names.length == 1) {
      return id;
    }
    for (var row : client.queryJson(client.rbd("snap", "ls", spec(step, names[0]))).elements()) {
      if (row.at("name").text().equals(names[1])) {
        return id + "." + row.at("id").asLong();
      }
    }
    throw RbdNamespaceListing.notFound(step.path(), listing(step).namespace().spec());
  }

  private String spec(CephPlanStep step, String path) {
    return listing(step).namespace().spec(path);
  }

  private String spec(CephPlanStep.Target target) {
    return listing(target.namespace()).namespace().spec(target.path());
  }

  /// The plan already lists the uuids that it creates.
  @Override
  public Collection<String> createdVolumes() {
    return List.of();
  }

  @Override
  public List<String> effects() {
    return effects;
  }
}
