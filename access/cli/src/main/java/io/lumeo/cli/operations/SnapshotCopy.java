package io.lumeo.cli.operations;

import io.lumeo.agent.Author;
import io.lumeo.agent.runs.CopyRun;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.buckets.Bucket;
import io.lumeo.buckets.BucketUrl;
import io.lumeo.buckets.SnapshotUpload;
import io.lumeo.buckets.StoredCopy;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.storage.Address;
import io.lumeo.storage.Change;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot copy` and `lumeo volume copy`: an incremental copy to another system or a
/// bucket.
@Command(
    name = "copy",
    footer = {
      "",
      "If ADDRESS is a volume, a snapshot of it is taken first, and stays.",
      "Only what differs from the last snapshot that was copied there is carried. That one is held"
          + " until the next is there; 'lumeo snapshot release' ends it. A copy that is cut short"
          + " goes on when the same snapshot is copied again.",
      "A bucket gets only the chunks that it lacks, and nothing is held for it; see 'lumeo bucket'."
          + " The ADDRESS of a copy there is s3://BUCKET/PREFIX:VOLUME@SNAPSHOT."
    })
final class SnapshotCopy extends SnapshotCommand {
  private static final DateTimeFormatter UTC =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /// A local path with the extension of a disk image; the group is qemu's name for a format other
  /// than raw.
  private static final Pattern IMAGE = Pattern.compile("[^:]*\\.(?:img|raw|(qcow2|vdi|vhdx|vmdk))");

  private final List<RunLine> lines = new ArrayList<>();

  @Parameters(
      index = "1",
      paramLabel = "TARGET",
      description =
          "A folder such as ./backup or /mnt/disk/backup, where a pool is made if there is none; a"
              + " configured name; s3://BUCKET/PREFIX; or HOST:GROUP/POOL, a thin pool that ssh reaches (HOST: if it has"
              + " only one).")
  private String target = "";

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "What the copy is to be called (default: as the snapshot).")
  private @Nullable String name;

  SnapshotCopy(OperationsSession session) {
    super(session);
  }

  @Override
  public Integer call() throws StorageFailure, IOException {
    if (BucketUrl.isMeant(address().system())) {
      return new CopyFromBucket(session, options, dryRun).copy(address(), target, name);
    }
    var found = findOrVolume();
    if (BucketUrl.isMeant(target)) {
      return toBucket(found);
    }
    refuseImage(found);
    var locator = new SystemLocator(session.environment(), options);
    var destination =
        CopyDestination.parse(target, "lumeo snapshot copy " + Words.quoted(found.name()), locator);
    if (destination.needsPool()) {
      if (dryRun) {
        var what = "make a pool in %s, and carry all that it holds".formatted(destination.system());
        return print(found, found.would(what));
      }
      lines.add(destination.makePool());
    }
    var there = destination.open(locator);
    try (var place = open(found)) {
      var notes = copy(place, found, there, destination.holder(there));
      return print(found, lines, notes);
    }
  }

  /// Whoever names `photos.img` expects a file, and would get a pool's folder of that name.
  private void refuseImage(Found found) throws StorageException {
    var image = IMAGE.matcher(target);
    if (!image.matches() || Files.isDirectory(Path.of(target))) {
      return;
    }
    var export = new ArrayList<>(List.of("lumeo", "volume", "export", found.name()));
    export.addAll(options.words());
    throw new StorageException.InvalidArgument(
        "copies go to a pool, not into an image file; end the name with '/' for a pool's folder, or make an image while the volume is served: qemu-img convert -f raw -O %s \"$(%s | head -n 1)\" %s"
            .formatted(
                image.group(1) == null ? "raw" : image.group(1),
                export.stream().map(Words::quoted).collect(Collectors.joining(" ")),
                Words.quoted(target)));
  }

  /// Returns the lines that say how to get it back.
  private List<String> copy(LocalOperations place, Found found, CopyTarget there, String holder)
      throws StorageFailure, IOException {
    var author = session.environment().byHand();
    var run = new CopyRun(place.changes(), place.recorder(), author);
    if (dryRun) {
      lines.add(rehearse(run, found, there, holder));
      return List.of();
    }
    var _ = job(found, there, holder); // refuses the volume's own pool
    var source = found.snapshot().isSnapshot() ? found : snapshot(place, author, found);
    var job = job(source, there, holder);
    try (var progress = session.transferLine(options.output())) {
      var copied = run.copy(job, progress);
      lines.add(source.done(CopyRun.words(job, copied)));
      return wayBack(source, there, job.nameOf(copied));
    } catch (StorageFailure failure) {
      warnIfTaken(found, source);
      throw failure;
    }
  }

  private int toBucket(Found found) throws StorageFailure, IOException {
    CopyRun.checkWithinReach(found.host());
    try (var store = session.objectStore(target);
        var place = open(found)) {
      var bucket = session.bucket(store);
      if (dryRun) {
        return print(found, rehearse(found, bucket));
      }
      var author = session.environment().byHand();
      var source = found;
      if (!found.snapshot().isSnapshot()) {
        var _ = bucket.contents(); // a wrong key or bucket leaves no snapshot behind
        source = snapshot(place, author, found);
      }
      try {
        var run = new CopyRun(place.changes(), place.recorder(), author);
        var address = new Address(bucket.name(), upload(run, source, bucket).shortId());
        var back =
            command("as a snapshot where it came from", "copy", address.toString(), home(source));
        return print(found, lines, List.of("To get it back:", back));
      } catch (StorageFailure failure) {
        warnIfTaken(found, source);
        throw failure;
      }
    }
  }

  private StoredCopy upload(CopyRun run, Found source, Bucket bucket)
      throws StorageFailure, IOException {
    var upload = uploadOf(source, bucket);
    var called = name == null ? source.snapshot().name() : name;
    try (var progress = session.transferLine(options.output())) {
      var done =
          run.recorded(
              source.host(),
              source.snapshot().uuid(),
              "%s to %s".formatted(source.name(), bucket.name()),
              () -> upload.copy(called, progress),
              uploaded ->
                  "%s %s, id %s"
                      .formatted(source.name(), words(bucket, uploaded), uploaded.copy().id()));
      lines.add(source.done(words(bucket, done)));
      return done.copy();
    }
  }

  private static SnapshotUpload uploadOf(Found source, Bucket bucket) throws StorageFailure {
    return new SnapshotUpload(
        source.host().system(), source.inventory(), source.snapshot(), bucket);
  }

  private static String words(Bucket bucket, SnapshotUpload.Uploaded done) {
    return "in %s as %s: %s read, %s sent"
        .formatted(
            bucket.name(),
            done.copy().manifest().name(),
            Words.bytes(done.readBytes()),
            Words.bytes(done.sentBytes()));
  }

  private RunLine rehearse(Found found, Bucket bucket) throws StorageFailure {
    if (!found.snapshot().isSnapshot()) {
      var _ = bucket.contents();
      var _ = found.host().system().plan(snapshotting(found));
      return found.would("take a snapshot, and copy it to " + bucket.name());
    }
    var bytes = Words.bytes(uploadOf(found, bucket).rehearse());
    return found.would("read %s, and send what of it %s lacks".formatted(bytes, bucket.name()));
  }

  private void warnIfTaken(Found named, Found source) {
    if (!named.snapshot().isSnapshot()) {
      session.console().warn("%s was taken and stays; copy that to go on".formatted(source.name()));
    }
  }

  private RunLine rehearse(CopyRun run, Found found, CopyTarget there, String holder)
      throws StorageFailure, IOException {
    var job = job(found, there, holder);
    var warnings = CopyRun.planWarnings(found.host(), found.snapshot(), there);
    if (!found.snapshot().isSnapshot()) {
      var _ = found.host().system().plan(snapshotting(found));
      return found.would("take a snapshot, and copy it to " + there.host().name() + warnings);
    }
    var proposal = run.rehearse(job);
    return proposal.there().isPresent()
        ? found.done("nothing would change: it is there already")
        : found.would(CopyRun.words(proposal) + warnings);
  }

  private Found snapshot(LocalOperations place, Author author, Found volume) throws StorageFailure {
    var change = snapshotting(volume);
    var system = volume.host().system();
    place.changes().change(system, author, change);
    var names = new NameResolver(system.inventory(), volume.names().system(), volume.system());
    var taken = names.snapshot(change.volume() + "@" + change.name());
    var found = new Found(volume.host(), volume.configuration(), volume.guards(), names, taken);
    lines.add(volume.done("took snapshot " + found.name()));
    return found;
  }

  private Change.CreateSnapshot snapshotting(Found found) throws StorageFailure {
    var volume = found.snapshot();
    var pool = found.inventory().pool(volume.pool()).orElseThrow();
    if (!pool.isThin()) {
      throw new StorageFailure.Unsupported(
          "%s is not thin, so nobody can tell which of its blocks have changed; move it to a thin pool, or copy its files"
              .formatted(found.name()));
    }
    var wanted = volume.name() + "-" + UTC.format(session.now());
    var free = new CopyTarget(found.host(), found.inventory(), pool).freeName(wanted);
    return new Change.CreateSnapshot(volume.uuid(), free, null, false, true, new TreeSet<>());
  }

  private CopyRun.Job job(Found found, CopyTarget there, String holder) throws StorageFailure {
    return CopyRun.Job.of(
        found.host(),
        found.inventory(),
        found.snapshot(),
        there,
        name == null ? there.copyName(found.inventory(), found.snapshot()) : name,
        new TreeSet<>(),
        holder);
  }

  private List<String> wayBack(Found source, CopyTarget there, String copy) {
    var path = there.inventory().pools().size() == 1 ? copy : there.nameOf(copy);
    var address = new Address(there.host().name(), path).toString();
    return List.of(
        "To get it back:",
        command("a file", "restore", address, "--file", "PATH"),
        command("as a volume there", "restore", address, "--to", "NAME"),
        command("as a snapshot where it came from", "copy", address, home(source)));
  }

  /// The TARGET that names the pool of a snapshot.
  private static String home(Found source) {
    var inventory = source.inventory();
    var pool = inventory.pool(source.snapshot().pool()).orElseThrow();
    var system = source.system();
    return Address.folderOf(system).isPresent() ? system : system + ":" + inventory.nameOf(pool);
  }

  private String command(String comment, String... words) {
    return Stream.concat(Stream.of(words), options.hostWords("").stream())
        .map(Words::quoted)
        .collect(Collectors.joining(" ", "  lumeo snapshot ", " # " + comment));
  }
}
