package io.lumeo.agent.runs;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.backup.VerifiedTransfer;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.SectorSizes;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.SnapshotCopyComparer;
import io.lumeo.copies.SnapshotCopyPreview;
import io.lumeo.copies.SnapshotCopyRequest;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.VerificationDepth;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.iostat.JobIoMeter;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.util.List;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Copies a snapshot to another host on behalf of an author. Each change on either host is audited,
/// between the copy's intent and outcome lines.
///
/// @param author who wants the copies
public record SnapshotCopyRun(ChangeService changes, ChangeRecorder recorder, ChangeAuthor author) {
  /// The audit verb of a copy.
  public static final String VERB = "snapshot.copy";

  private static final int MAX_HOLDER_LENGTH = 64;

  /// A requested copy.
  ///
  /// @param inventory the source host's
  /// @param name of the snapshot, for people: `vg0/home-monday`
  public record Job(
      ManagedHost from,
      Inventory inventory,
      Volume snapshot,
      String name,
      SnapshotCopyTarget to,
      SnapshotCopyRequest request) {

    /// Creates a job that copies a snapshot.
    ///
    /// @param inventory the source host's inventory
    /// @param called the name of the copy
    /// @param tags the tags of the copy
    /// @param holder the name of the hold that protects the snapshot until the next one is copied
    /// @throws Refused if the destination is the snapshot's own location
    public static Job of(
        ManagedHost from,
        Inventory inventory,
        Volume snapshot,
        SnapshotCopyTarget to,
        String called,
        SortedSet<String> tags,
        String holder)
        throws Refused {
      var name = inventory.distinctNameOf(snapshot);
      if (snapshot.pool().equals(to.pool().uuid())) {
        throw new Refused(
            ("%s is already in that pool, so a copy there would not protect it; choose"
                    + " another pool")
                .formatted(name));
      }
      var all = SnapshotTags.withCreationTags(tags, called, true);
      all.add(VolumeTags.copiedFrom(from.name(), volumeOf(inventory, snapshot)));
      return new Job(
          from,
          inventory,
          snapshot,
          name,
          to,
          new SnapshotCopyRequest(snapshot.uuid(), to.pool().uuid(), called, all, holder));
    }

    /// This job for a copy that will replace its source, and is therefore read back from the disks.
    public Job readingBack() {
      return new Job(
          from,
          inventory,
          snapshot,
          name,
          to,
          new SnapshotCopyRequest(
              request.snapshot(),
              request.pool(),
              request.name(),
              request.tags(),
              request.holder(),
              VerificationDepth.DISKS));
    }

    private static String volumeOf(Inventory inventory, Volume snapshot) {
      var path = inventory.nameOf(snapshot);
      return path.substring(0, path.lastIndexOf('/') + 1)
          + SnapshotCopier.volumeName(inventory, snapshot);
    }

    /// `VOLUME@SNAPSHOT` of the copy that this job has made.
    public String nameOf(SnapshotCopyResult copied) {
      return VolumeTags.copiedVolumeIn(request.tags()).orElseThrow() + "@" + copied.name();
    }

    private String title() {
      return "%s to %s".formatted(name, to.host().name());
    }
  }

  /// The name of the hold on the last snapshot that was copied to a destination by hand.
  public static String holder(String destination) {
    var holder = "copy-to-" + destination.replaceAll("[^A-Za-z0-9_+.-]", "_");
    return holder.substring(0, Math.min(holder.length(), MAX_HOLDER_LENGTH));
  }

  /// Validates and estimates a copy without transferring anything.
  ///
  /// @throws StorageException if the copy would be rejected
  public SnapshotCopyPreview dryRun(Job job) throws IOException {
    checkReadable(job);
    var proposal = copier(job).dryRun(job.request());
    recorder.recordEvent(
        intent(job.from(), job.request().snapshot()),
        AuditResult.DRY_RUN,
        "%s: %s".formatted(job.title(), summarize(proposal)));
    return proposal;
  }

  /// Describes a proposed copy, to follow the word "would".
  public static Message summarize(SnapshotCopyPreview proposal) {
    var bytes = HumanFormat.bytes(proposal.delta().bytes());
    if (proposal.existing().isPresent()) {
      return Message.of("change nothing: the copy already exists");
    }
    var transfer =
        proposal
            .base()
            .map(base ->
                Message.of("transfer %s, incremental from %s", bytes, base.snapshot().name()))
            .orElse(Message.of("transfer %s, a full copy", bytes));
    return proposal.resumable().isPresent()
        ? Message.of("%s, minus the data already transferred", transfer)
        : transfer;
  }

  /// Describes a completed copy.
  public static String summarize(Job job, SnapshotCopyResult copied) {
    var place =
        "on %s as %s".formatted(job.to().host().name(), job.to().nameOf(job.nameOf(copied)));
    var bytes = HumanFormat.bytes(copied.transferredBytes());
    var outcome =
        copied.unchanged()
            ? "unchanged: already %s".formatted(place)
            : copied
                .base()
                .map(
                    base -> "%s: %s transferred, incremental from %s".formatted(place, bytes, base))
                .orElse("%s: %s transferred, a full copy".formatted(place, bytes));
    return outcome + suffix(copied.warnings());
  }

  /// Warnings, formatted to follow a description.
  public static String suffix(List<String> warnings) {
    return warnings.stream().map("; warning: %s"::formatted).collect(Collectors.joining());
  }

  /// Appends the warnings of a dry run to its description.
  public static Message withWarnings(
      Message description, ManagedHost from, Volume volume, SnapshotCopyTarget to)
      throws StorageException {
    return SectorSizes.of(from.system(), volume, to.host().system(), to.pool().uuid())
        .warnings()
        .stream()
        .reduce(description, (text, warning) -> Message.of("%s; warning: %s", text, warning));
  }

  /// Copies a snapshot, or resumes an interrupted copy.
  ///
  /// @param verified that of the source's installation
  /// @throws StorageException if the copy fails; the next attempt resumes it
  public SnapshotCopyResult copy(Job job, VerifiedTransfer verified, ProgressMonitor progress)
      throws IOException {
    return recorded(
        VERB,
        job.from(),
        job.request().snapshot(),
        job.title(),
        () -> {
          checkReadable(job);
          try (var source = JobIoMeter.start(job.snapshot().pool(), "copy", job.title());
              var target = JobIoMeter.start(job.to().pool().uuid(), "copy", job.title())) {
            return verified.run(
                source.meter(job.from().system()),
                job.inventory(),
                job.snapshot(),
                job.to().address(),
                applier(),
                from ->
                    new SnapshotCopier(from, target.meter(job.to().host().system()), applier())
                        .copy(job.request(), progress));
          }
        },
        copied -> "%s %s".formatted(job.name(), summarize(job, copied)));
  }

  /// Compares the copies of a volume's snapshots with their sources in full; see
  /// [SnapshotCopyComparer].
  ///
  /// @param named the volume, or a snapshot that must be among those compared
  /// @param name what messages call it
  /// @return a description of the result, if all copies are equal
  /// @throws StorageException.Damaged if a copy differs
  /// @throws StorageException.NotFound if there is nothing to compare
  public String compare(
      ManagedHost from, Volume named, String name, SnapshotCopyTarget to, ProgressMonitor progress)
      throws IOException {
    checkReadable(from);
    checkReadable(to.host());
    if (named.pool().equals(to.pool().uuid())) {
      throw new Refused(
          "the source %s is in that pool; specify the pool that holds its copies instead"
              .formatted(name));
    }
    var origin = named.isSnapshot() ? SnapshotCopier.originOf(named) : named.uuid();
    var comparer = new SnapshotCopyComparer(from.system(), to.host().system(), applier());
    return recorded(
        new AuditIntent(
            author.actor(), author.source(), "snapshot.compare", from.name(), List.of(origin)),
        "compare-" + origin,
        name,
        () -> describe(comparer.compare(origin, to.pool().uuid(), progress), named, name, to),
        Function.identity());
  }

  private static String describe(
      List<SnapshotCopyComparer.Result> results, Volume named, String name, SnapshotCopyTarget to)
      throws StorageException {

    var different =
        results.stream()
            .filter(result -> !result.equal())
            .map(result -> to.inventory().distinctNameOf(result.pair().copy()))
            .toList();
    if (!different.isEmpty()) {
      throw new StorageException.Damaged(divergence(to, different));
    }
    if (results.stream()
        .noneMatch(result ->
            !named.isSnapshot() || result.pair().snapshot().uuid().equals(named.uuid()))) {
      throw new StorageException.NotFound(
          ("nothing to compare: %s has no complete copy of %s whose source snapshot still"
                  + " exists; copy a snapshot first")
              .formatted(to.host().name(), name));
    }
    return "every copy on %s equals its source (%d compared)"
        .formatted(to.host().name(), results.size());
  }

  static String divergence(SnapshotCopyTarget to, List<String> copies) {
    return "these copies on %s differ from their source snapshots: %s; check which side changed, copy again, and delete the diverged copies"
        .formatted(to.host().name(), String.join(", ", copies));
  }

  /// Work that is audited as a whole.
  @FunctionalInterface
  public interface Work<T> {
    /// Runs the work.
    T run() throws IOException;
  }

  /// Runs work between its intent and outcome entries in the audit log.
  ///
  /// @param target the UUID of the snapshot, or the ID of what else it is about
  /// @param title describes the source and destination
  /// @param outcome describes the result
  public <T> T recorded(
      String verb,
      ManagedHost host,
      String target,
      String title,
      Work<T> work,
      Function<T, String> outcome)
      throws IOException {
    return recorded(
        new AuditIntent(author.actor(), author.source(), verb, host.name(), List.of(target)),
        verb + "-" + target,
        title,
        work,
        outcome);
  }

  /// @param key identifies the work among all that is in progress
  <T> T recorded(
      AuditIntent intent, String key, String title, Work<T> work, Function<T, String> outcome)
      throws IOException {
    var open = recorder.beginRead(intent, key, title);
    try {
      var done = work.run();
      recorder.endRead(open, AuditResult.DONE, outcome.apply(done));
      return done;
    } catch (StorageException failure) {
      recorder.endRead(open, failure, title);
      throw failure;
    } catch (RuntimeException bug) {
      recorder.endRead(open, AuditResult.FAILED, "%s: %s".formatted(title, bug));
      throw bug;
    }
  }

  /// Returns an applier that makes changes in the author's name.
  public SnapshotCopier.ChangeApplier applier() {
    return (system, change) -> changes.change(system, author, change);
  }

  private AuditIntent intent(ManagedHost host, String snapshot) {
    return new AuditIntent(author.actor(), author.source(), VERB, host.name(), List.of(snapshot));
  }

  private SnapshotCopier copier(Job job) {
    return new SnapshotCopier(job.from().system(), job.to().host().system(), applier());
  }

  private static void checkReadable(Job job) throws Refused {
    checkReadable(job.from());
    checkReadable(job.to().host());
  }

  /// Checks that this process can read a host's volumes.
  ///
  /// @throws Refused if access goes through the root helper
  public static void checkReadable(ManagedHost host) throws Refused {
    if (host.throughHelper()) {
      throw new Refused(
          ("cannot read the volumes of %s: this process is not root, and the root helper"
                  + " does not expose volume contents; run the command as root, or connect by ssh")
              .formatted(host.name()));
    }
  }
}
