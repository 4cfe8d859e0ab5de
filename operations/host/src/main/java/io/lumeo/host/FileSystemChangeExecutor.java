package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.host.kernel.KernelDevices;
import io.lumeo.problem.Message;
import io.lumeo.storage.FileSystemInfo;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.PlanOutcome;
import io.lumeo.storage.property.DiscardPolicy;
import io.lumeo.storage.property.PropertyTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// Plans and applies the growth and trimming of one attached volume. The driver only extends the
/// volume. The other steps can be repeated, so they need no journal.
record FileSystemChangeExecutor(
    StorageSystem driver, AttachmentController controller, AttachmentStatus status) {

  /// One of the driver's methods for planning.
  @FunctionalInterface
  interface Planner {
    Plan plan(Change change) throws StorageException;
  }

  /// Plans an extension, a trim, or the growth of the file system.
  Plan plan(Change change, Planner planner, Supplier<PlanId> ids) throws StorageException {
    if (change instanceof Change.ExtendVolume extend) {
      var plan = planExtension(extend, planner);
      // An earlier attempt may have extended only the volume.
      return plan.isEmpty() && growsFileSystem(extend)
          ? plan(new Change.GrowFileSystem(extend.volume()), planner, ids)
          : plan;
    }
    var inventory = driver.inventory(InventoryScope.of(uuid()));
    var pool = inventory.pool(volume(inventory).pool()).orElseThrow();
    var empty =
        new Plan(
            ids.get().text(),
            driver.name(),
            change,
            pool.uuid(),
            pool.sequence(),
            List.of(),
            List.of(),
            List.of(),
            List.of());
    boolean trims = change instanceof Change.Trim;
    if (trims
        && status.attachment().decrypts()
        && !KernelDevices.isMapped(Path.of(status.device()))) {
      // Not an error, so that a policy can trim all volumes.
      return empty.withNote(
          Message.of(
              "'%s' is not trimmed: QEMU decrypts it, and passes no discards; mount it again on a host with dm-crypt",
              status.attachment().displayName()));
    }
    var verb = Message.of(trims ? "trim" : "grow");
    require(verb, trims ? writeObstacle() : growthObstacle());
    if (trims && pool.properties().get(PropertyTable.DISCARD) == DiscardPolicy.IGNORE) {
      throw new StorageException.Refused(
          Message.of(
              "%s ignores discards, so a trim would free nothing; set its discards to passdown first",
              pool.name()));
    }
    var mountPoint = status.mountPoints().getFirst();
    return empty
        .withPreconditions(List.of(status.description().text()))
        .withFirstStep(Message.of("%s the file system at %s", verb, mountPoint))
        .withEffect(trims ? Message.of("the file system at %s is trimmed", mountPoint) : filled());
  }

  Plan planExtension(Change.ExtendVolume change, Planner planner) throws StorageException {
    if (change.fileSystem() == Change.FileSystemResize.GROW) {
      require(Message.of("grow"), growthObstacle());
    }
    var plan = planner.plan(volumeOnly(change)).withChange(change);
    if (plan.isEmpty()) {
      return plan;
    }
    if (growsFileSystem(change)) {
      return plan.withEffect(filled()).withNotes(List.of());
    }
    if (status.fileSystem() != null && change.fileSystem() != Change.FileSystemResize.LEAVE) {
      return plan.withWarning(
          Message.of(
              "the file system keeps its size until its next mount: %s",
              growthObstacle().orElseThrow()));
    }
    return deviceObstacle()
        .map(reason ->
            plan.withWarning(Message.of("%s keeps its size: %s", status.device(), reason)))
        .orElse(plan);
  }

  PlanOutcome apply(Plan plan, ProgressMonitor progress) throws StorageException {
    if (plan.change() instanceof Change.ExtendVolume extend) {
      return extend(plan, extend, progress);
    }
    if (plan.isEmpty()) {
      return new PlanOutcome(
          plan.id(), PlanOutcome.Result.UNCHANGED, List.of(uuid()), List.of(), plan.notes());
    }
    var title = plan.steps().getFirst().title();
    progress.report(title, 0, 1);
    try {
      if (plan.change() instanceof Change.Trim) {
        controller.trim(status.attachment().id());
      } else {
        controller.grow(
            status.attachment().id(),
            volume(driver.inventory(InventoryScope.of(uuid()))).sizeBytes(),
            true);
      }
    } catch (IOException e) {
      throw StorageException.from(title, e);
    }
    progress.report("done", 1, 1);
    return new PlanOutcome(
        plan.id(), PlanOutcome.Result.DONE, List.of(uuid()), plan.expected(), List.of());
  }

  private PlanOutcome extend(Plan plan, Change.ExtendVolume change, ProgressMonitor progress)
      throws StorageException {
    var outcome = driver.apply(plan.withChange(volumeOnly(change)), progress);
    if (deviceObstacle().isPresent()) {
      return outcome;
    }
    boolean grows = growsFileSystem(change);
    try {
      controller.grow(status.attachment().id(), change.sizeBytes(), grows);
    } catch (IOException e) {
      throw new StorageException.PartiallyApplied(
          "'%s' now has %s, but its device or file system did not grow: %s; resize it to that size again"
              .formatted(
                  status.attachment().displayName(),
                  HumanFormat.bytes(change.sizeBytes()),
                  e.getMessage()),
          e);
    }
    return grows ? outcome.withEffect(filled().text()) : outcome;
  }

  private boolean growsFileSystem(Change.ExtendVolume change) {
    return change.fileSystem() != Change.FileSystemResize.LEAVE && growthObstacle().isEmpty();
  }

  private void require(Message verb, Optional<Message> obstacle) throws StorageException {
    if (obstacle.isPresent()) {
      var message =
          Message.of(
              "cannot %s the file system of '%s': %s",
              verb, status.attachment().displayName(), obstacle.get());
      throw status.controllable()
          ? new StorageException.Refused(message)
          : new StorageException.Denied(message);
    }
  }

  private Optional<Message> growthObstacle() {
    return writeObstacle()
        .or(() -> Optional.ofNullable(status.growthObstacle()).map(Message::verbatim));
  }

  private Optional<Message> writeObstacle() {
    return deviceObstacle()
        .or(() ->
            status.is(FileSystemInfo.MountState.READ_WRITE)
                ? Optional.empty()
                : Optional.of(Message.of("it is not mounted writable")));
  }

  private Optional<Message> deviceObstacle() {
    if (!status.controllable()) {
      return Optional.of(Message.of("this requires root or the root helper; use sudo"));
    }
    return Optional.ofNullable(status.fileSystem())
        .map(FileSystemInfo::problem)
        .or(status.attachment().source()::serverProblem)
        .map(Message::verbatim);
  }

  private Message filled() {
    return Message.of("the file system at %s fills the volume", status.mountPoints().getFirst());
  }

  private Volume volume(Inventory inventory) throws StorageException {
    return inventory
        .volume(uuid())
        .orElseThrow(
            () -> new StorageException.NotFound(Message.of("volume %s does not exist", uuid())));
  }

  private String uuid() {
    return status.attachment().volumeUuid();
  }

  private static Change volumeOnly(Change.ExtendVolume change) {
    return new Change.ExtendVolume(
        change.volume(), change.sizeBytes(), Change.FileSystemResize.LEAVE);
  }
}
