package io.lumeo.ceph;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.json.Json;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Busy;
import io.lumeo.storage.StorageSystemException.TimedOut;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.StepFailedException;
import io.lumeo.storage.plan.PlanStepRunner;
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
/// relies on exit statuses and lists only after a failure. A resumed plan, or one whose [Lease] has
/// expired, lists before every step.
final class CephStepRunner implements PlanStepRunner<Step> {
  /// A little longer than the limit in the step itself.
  private static final Duration AT_ONCE = Duration.ofMinutes(1);

  /// The maximum number of attempts to read a step's images under a fresh lease.
  private static final int READINGS = 3;

  private final CephClient client;
  private final CephReader reader;
  private final Directory directory;
  private final OsdMap map;
  private final ExecutablePlan<Step> draft;
  private final List<Lease> leases;
  private final boolean isResumed;
  private final List<String> effects = new ArrayList<>();

  /// Keyed by namespace uuid.
  private final Map<String, Listing> listings = new LinkedHashMap<>();

  private boolean isStale;

  /// @param seen the plan's namespaces, read under its locks
  /// @param leases empty if the plan needs none
  CephStepRunner(
      CephClient client,
      CephReader reader,
      Directory directory,
      OsdMap map,
      List<Listing> seen,
      ExecutablePlan<Step> draft,
      List<Lease> leases,
      boolean isResumed) {
    this.client = client;
    this.reader = reader;
    this.directory = directory;
    this.map = map;
    this.draft = draft;
    this.leases = leases;
    this.isResumed = isResumed;
    this.isStale = isResumed;
    seen.forEach(listing -> listings.put(listing.namespace().uuid(), listing));
  }

  @Override
  public void refresh() throws StorageSystemException {
    for (var entry : listings.entrySet()) {
      entry.setValue(directory.list(map, entry.getValue().namespace()));
    }
  }

  /// Rereads a step's images until a read completes under fresh leases, since a [#refresh] may have
  /// outlasted them. No other Lumeo instance can then change them before the step starts.
  private void confirm(Step step) throws StorageSystemException {
    var seen =
        step.targets().stream().map(Step.Target::namespace).distinct().map(this::listing).toList();
    var items = concerned(step);
    for (int reading = 0; reading < READINGS; reading++) {
      for (var listing : seen) {
        var own = items.stream().filter(it -> it.namespace().equals(listing.namespace())).toList();
        listings.put(listing.namespace().uuid(), reader.readAgain(map, listing, own));
      }
      if (!renew()) {
        return;
      }
    }
    throw new TimedOut(
        "Ceph is responding too slowly to change '%s' under a lock; try again".formatted(step.path()));
  }

  /// Returns the existing items that a step creates or changes.
  private List<Item> concerned(Step step) {
    if (!step.key().isEmpty()) {
      return find(step).stream().toList();
    }
    var items = new ArrayList<Item>();
    step.targets().forEach(it -> listing(it.namespace()).byPath(it.path()).ifPresent(items::add));
    if (step.action() == Step.Action.RENAME) {
      published(step).ifPresent(items::add);
    }
    return items;
  }

  /// Returns the item with the step's new name, if this plan created it.
  private Optional<Item> published(Step rename) {
    var uuids =
        draft.steps().stream()
            .filter(it -> it.action() == Step.Action.LABEL && it.targets().equals(rename.targets()))
            .flatMap(it -> Label.of(it.value()).map(Label::uuid).stream())
            .toList();
    return listing(rename).byPath(rename.value()).filter(it -> uuids.contains(it.uuid()));
  }

  /// Renews the leases and returns whether any had to be reacquired.
  private boolean renew() throws StorageSystemException {
    boolean wasOld = false;
    for (var lease : leases) {
      wasOld |= lease.renew();
    }
    return wasOld;
  }

  private Listing listing(String namespace) {
    return Objects.requireNonNull(listings.get(namespace));
  }

  private Listing listing(Step step) {
    return listing(step.namespace());
  }

  @Override
  public boolean isRerunOnResume(Step step) {
    return step.action() == Step.Action.ROLL_BACK || step.action() == Step.Action.REPEATABLE;
  }

  @Override
  public boolean isReversible(Step step) {
    return !step.undo().isEmpty();
  }

  @Override
  public boolean mustComplete(Step step) {
    return step.action() == Step.Action.ROLL_BACK
        || step.action() == Step.Action.SHRINK
        || isHalfRemoved(step);
  }

  /// An image whose removal was interrupted cannot be opened, only removed again.
  private boolean isHalfRemoved(Step step) {
    return step.action() == Step.Action.REMOVE && listing(step).unreadable().contains(step.path());
  }

  @Override
  public boolean isDone(Step step) {
    var item = find(step);
    return switch (step.action()) {
      case MAKE -> item.isPresent();
      case LABEL -> item.filter(it -> Json.writeString(it.label()).equals(step.value())).isPresent();
      case RENAME ->
          step.key().isEmpty()
              ? item.isEmpty() && published(step).isPresent()
              : item.filter(it -> it.path().equals(step.value())).isPresent();
      case EXTEND, SHRINK ->
          item.filter(it -> it.sizeBytes() == Long.parseLong(step.value())).isPresent();
      case PROTECT ->
          item.filter(
                  it -> it.tags().contains(Item.PROTECTED) == Boolean.parseBoolean(step.value()))
              .isPresent();
      case RESTORE -> item.filter(it -> !it.image().inCephsTrash()).isPresent();
      case REMOVE -> item.isEmpty() && !listing(step).mayLack(step.path());
      // The consistency of a snapshot group can be verified only when it is taken.
      case SNAPSHOT_AT_ONCE, ROLL_BACK, REPEATABLE -> false;
    };
  }

  @Override
  public boolean hasVisibleEffect(Step step) {
    return step.action() == Step.Action.SNAPSHOT_AT_ONCE
        ? !concerned(step).isEmpty()
        : mustComplete(step) || isDone(step);
  }

  private Optional<Item> find(Step step) {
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
  public Optional<String> blockingReason(Step step) throws StorageSystemException {
    isStale |= renew();
    if (!isStale || step.key().isEmpty()) {
      return Optional.empty();
    }
    refresh();
    confirm(step);
    var item =
        find(step)
            .filter(it -> step.action() == Step.Action.LABEL || it.path().equals(step.path()));
    if (item.isEmpty()) {
      return isHalfRemoved(step)
          ? Optional.empty()
          : Optional.of("'%s' was renamed or removed".formatted(step.path()));
    }
    if (isOvertaken(step, item.get()) && !isSuperseded(step)) {
      return Optional.of("'%s' has changed since the plan was created".formatted(step.path()));
    }
    if (step.action() == Step.Action.REMOVE && VolumeTags.isHeld(item.get().tags())) {
      return Optional.of("'%s' now has a hold".formatted(step.path()));
    }
    if (mustComplete(step) && !reader.watchers(item.get()).isEmpty()) {
      return Optional.of("'%s' is in use".formatted(step.path()));
    }
    return Optional.empty();
  }

  /// Whether another process changed state that the step overwrites or relies on.
  private boolean isOvertaken(Step step, Item item) {
    return switch (step.action()) {
      case LABEL -> !List.of(step.value(), step.undo().getLast()).contains(Json.writeString(item.label()));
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
  private boolean isSuperseded(Step step) {
    return step.action() == Step.Action.LABEL
        && step.value().equals(Json.writeString(Label.hiding(null)))
        && find(step).filter(it -> isOvertaken(step, it)).isPresent();
  }

  @Override
  public void run(Step step, ProgressMonitor progress) throws StepFailedException, StorageSystemException {
    if (isSuperseded(step)) {
      return;
    }
    if (isResumed && step.action() == Step.Action.ROLL_BACK) {
      keepWhatIsThere(step);
    }
    var command = command(step, step.arguments());
    if (step.action() == Step.Action.SNAPSHOT_AT_ONCE) {
      command = command.withTimeout(AT_ONCE).withInput(snapshots(step));
    }
    var result = client.run(command);
    if (!result.succeeded()) {
      throw new StepFailedException(client.failed(command, result));
    }
    if (step.action() == Step.Action.SNAPSHOT_AT_ONCE) {
      checkOneInstant(step);
    } else if (step.action() == Step.Action.REMOVE && !step.key().isEmpty()) {
      forget(listing(step), step.key());
    }
  }

  /// Returns an option and a spec per snapshot. The `rbd-nbd` hook must not refreeze a frozen file
  /// system.
  private String snapshots(Step step) {
    int frozen = Integer.parseInt(step.value());
    return IntStream.range(0, step.targets().size())
        .mapToObj(i ->
            (i < frozen ? "--skip-quiesce\n" : "--no-progress\n")
                + spec(step.targets().get(i))
                + "\n")
        .collect(Collectors.joining());
  }

  /// The rollback may have completed after Lumeo exited, and the image may have been used since.
  private void keepWhatIsThere(Step step) throws StorageSystemException {
    var path = step.path() + "@lumeo-before-finish-" + new PlanId(draft.plan().id()).shortId();
    if (listing(step).byPath(path).isEmpty()) {
      client.expectSuccess(
          HostCommand.of(client.rbd("snap", "create", "--no-progress", spec(step, path))));
    }
    effects.add(
        "the image's content from before the resumed rollback is kept in %s"
            .formatted(spec(step, path)));
  }

  private void checkOneInstant(Step step) throws StepFailedException, StorageSystemException {
    int last = step.targets().size() - 1;
    for (var target :
        step.targets().subList(Math.min(Integer.parseInt(step.value()), last), last)) {
      var names = target.path().split("@", 2);
      if (!reader.isUnchangedSince(
          listing(target.namespace()).namespace(), names[0], names[1], true)) {
        throw new StepFailedException(
            new Busy(
                ("'%s' was written while the snapshots were taken, so they are"
                    + " inconsistent; freeze it on its client, for example with a policy hook")
                    .formatted(names[0])));
      }
    }
  }

  /// Ids are never reused, so a leftover label is harmless. A full pool would block.
  private void forget(Listing listing, String key) throws StorageSystemException {
    var namespace = listing.namespace();
    boolean isLabeled =
        listing.byKey(key).filter(item -> !item.label().equals(Label.NONE)).isPresent();
    if (isLabeled && !namespace.pool().isFull()) {
      var _ = client.run(HostCommand.of(client.rados(namespace, "rmomapkey", Label.OBJECT, key)));
    }
  }

  /// Keeps created volumes that have since received a hold.
  @Override
  public void rollBack(Step step) throws StorageSystemException {
    confirm(step);
    var free = concerned(step).stream().filter(it -> !VolumeTags.isHeld(it.tags())).toList();
    if (step.action() == Step.Action.SNAPSHOT_AT_ONCE) {
      for (var snapshot : free) {
        client.expectSuccess(
            HostCommand.of(Stream.concat(step.undo().stream(), Stream.of(snapshot.spec())).toList()));
      }
    } else if (hasVisibleEffect(step) && (!step.key().isEmpty() || !free.isEmpty())) {
      client.expectSuccess(command(step, step.undo()));
    }
  }

  private HostCommand command(Step step, List<String> arguments) throws StorageSystemException {
    var line = new ArrayList<>(arguments);
    if (line.contains(Step.NEW_KEY)) {
      line.set(line.indexOf(Step.NEW_KEY), keyOfNew(step));
    }
    return switch (step.action()) {
      case REMOVE, EXTEND, SHRINK, ROLL_BACK, REPEATABLE ->
          HostCommand.of(line).withTimeout(CephClient.LONG);
      default -> HostCommand.of(line);
    };
  }

  private String keyOfNew(Step step) throws StorageSystemException {
    var names = step.path().split("@", 2);
    var id = client.ask(client.rbd("info", spec(step, names[0]))).at("id").text();
    if (names.length == 1) {
      return id;
    }
    for (var row : client.ask(client.rbd("snap", "ls", spec(step, names[0]))).each()) {
      if (row.at("name").text().equals(names[1])) {
        return id + "." + row.at("id").whole();
      }
    }
    throw Listing.gone(step.path(), listing(step).namespace().spec());
  }

  private String spec(Step step, String path) {
    return listing(step).namespace().spec(path);
  }

  private String spec(Step.Target target) {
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
