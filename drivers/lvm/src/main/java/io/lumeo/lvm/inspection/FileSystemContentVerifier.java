package io.lumeo.lvm.inspection;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.UntrustedFileCopy;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inspection.PrivateMount.MountFailedException;
import io.lumeo.lvm.inspection.SnapshotFileReader.FileNode;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionReport.Verdict;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Checks the file systems and files on one device: a writable temporary clone, or a read-only
/// snapshot.
///
/// Files are searched in every partition. One counts as missing only if no unreadable partition
/// could hold it.
public final class FileSystemContentVerifier {
  private static final Pattern IN_PARTITION = Pattern.compile("(\\d{1,9}):(/.*)", Pattern.DOTALL);

  private final HostCommandRunner host;
  private final List<DiskContentType> contents;
  private final PrivateMount mount;
  private final ProgressMonitor progress;
  private final List<CheckOutcome> results = new ArrayList<>();
  private final List<String> copied = new ArrayList<>();
  private final List<SnapshotFileReader> opened = new ArrayList<>();

  /// Contents that may hold files but are unreadable, and why.
  private final Map<DiskContentType, String> unreadable = new LinkedHashMap<>();

  private record Match(SnapshotFileReader files, FileNode node) {}

  public FileSystemContentVerifier(
      HostCommandRunner host,
      List<DiskContentType> contents,
      PrivateMount mount,
      ProgressMonitor progress) {
    this.host = host;
    this.contents = contents;
    this.mount = mount;
    this.progress = progress;
  }

  /// Runs the requested checks.
  ///
  /// @throws StorageException if a command cannot be run, the target directory is not absolute, or
  ///   the inspection is cancelled
  public SnapshotInspectionReport inspect(SnapshotInspectionRequest request)
      throws StorageException {
    for (var content : contents) {
      if (request.checkFileSystem()) {
        beginStep("check the file system");
        results.add(new FileSystemCheck(host, mount, content, progress).run());
      }
      open(content, request);
    }
    request.sentinels().forEach(this::checkSentinel);
    new TreeMap<>(request.checksums()).forEach(this::verifyChecksum);
    for (var path : request.copyOut()) {
      copyOut(path, request);
    }
    var inspection = new SnapshotInspectionReport(List.copyOf(results), List.copyOf(copied));
    if (progress.isCancelled() && inspection.verdict() == Verdict.FAILED) {
      // Ctrl-C also kills the checker, which then appears to have found damage.
      var first = inspection.checksWith(Verdict.FAILED).getFirst();
      throw new Cancelled(
          "the inspection was stopped, so this failure is unconfirmed: %s: %s"
              .formatted(first.check(), first.detail()));
    }
    return inspection;
  }

  private void open(DiskContentType content, SnapshotInspectionRequest request)
      throws StorageException {
    if (!content.isSupported()) {
      if (content.mayHoldFiles() || isNamedIn(content, request.copyOut())) {
        unreadable.put(content, content.unsupportedReason());
      }
      return;
    }
    beginStep("search for files");
    var checksumPaths = request.checksums().keySet();
    var all =
        Stream.of(request.sentinels(), checksumPaths, request.copyOut())
            .flatMap(Collection::stream);
    var files = new SnapshotFileReader(mount, content, progress);
    try {
      files.load(all.flatMap(path -> pathWithin(content, path)).toList());
      files.loadChecksums(
          checksumPaths.stream().flatMap(path -> pathWithin(content, path)).toList());
      opened.add(files);
    } catch (MountFailedException e) {
      unreadable.put(content, String.valueOf(e.getMessage()));
    }
  }

  /// Whether a path has the number of a partition with any content, such as an EFI partition.
  private static boolean isNamedIn(DiskContentType content, List<String> paths) {
    var partition = content.partition();
    return partition != null
        && !content.type().isEmpty()
        && paths.stream().anyMatch(path -> path.startsWith(partition.number() + ":/"));
  }

  /// Strips the partition number from a path; empty if the path cannot be in this partition.
  private static Stream<String> pathWithin(DiskContentType content, String path) {
    if (!isValid(path)) {
      return Stream.empty();
    }
    var numbered = IN_PARTITION.matcher(path);
    var partition = content.partition();
    if (partition == null || !numbered.matches()) {
      return Stream.of(path);
    }
    return partition.number() == Integer.parseInt(numbered.group(1))
        ? Stream.of(numbered.group(2))
        : Stream.empty();
  }

  private static boolean isValid(String path) {
    return !List.of(path.split("/")).contains("..") && path.indexOf('\0') < 0;
  }

  private void checkSentinel(String path) {
    var check = SnapshotInspectionReport.SENTINEL_PREFIX + HumanFormat.sanitize(path);
    var matches = matches(path);
    results.add(
        matches.isEmpty()
            ? notFound(check, path)
            : new CheckOutcome(
                check, true, matches.getFirst().files().content().label("file exists")));
  }

  private void verifyChecksum(String path, String expected) {
    var check = "checksum of " + HumanFormat.sanitize(path);
    var matches = matches(path);
    var checksums =
        matches.stream().flatMap(match -> match.files().checksum(match.node()).stream()).toList();
    var wanted = expected.toLowerCase(Locale.ROOT);
    if (matches.isEmpty()) {
      results.add(notFound(check, path));
    } else if (checksums.isEmpty()) {
      addFailure(
          check,
          matches.getFirst().node().isRegular() ? "cannot read the file" : "not a regular file");
    } else if (checksums.contains(wanted)) {
      results.add(new CheckOutcome(check, true, wanted));
    } else {
      addFailure(
          check,
          "found %s, expected %s".formatted(checksums.getFirst(), HumanFormat.sanitize(expected)));
    }
  }

  private void copyOut(String path, SnapshotInspectionRequest request) throws StorageException {
    var check = "copy " + HumanFormat.sanitize(path);
    beginStep(check);
    var download = request.downloadTo();
    var target = download == null ? request.copyTo() : download;
    if (target == null || !target.isAbsolute()) {
      throw new Refused("the target directory must be given as an absolute path");
    }
    var matches = matches(path);
    if (matches.isEmpty()) {
      results.add(notFound(check, path));
    } else if (matches.size() > 1) {
      addFailure(check, "found in multiple partitions; specify one: " + choices(matches));
    } else if (download != null) {
      download(check, matches.getFirst(), download);
    } else {
      copyOut(check, matches.getFirst(), target, request.keepsPrivileges());
    }
  }

  private static String choices(List<Match> matches) {
    return matches.stream()
        .map(match ->
            "%d:%s"
                .formatted(
                    Objects.requireNonNull(match.files().content().partition()).number(),
                    HumanFormat.sanitize(match.node().path().substring(1))))
        .collect(Collectors.joining(" or "));
  }

  private void copyOut(String check, Match match, Path target, boolean keepsPrivileges)
      throws StorageException {
    var copy = target.resolve(match.node().name()).toString();
    if (!match.node().isRegular() && !match.node().isDirectory()) {
      // A copied device node would give access to a device of the host.
      addFailure(check, "not a regular file or directory");
    } else if (!host.run(HostCommand.of("test", "-d", target.toString())).succeeded()) {
      addFailure(
          check, "directory %s does not exist on that host; create it first".formatted(target));
    } else if (host.run(HostCommand.of("test", "-e", copy)).succeeded()) {
      addFailure(check, "%s already exists; choose another directory".formatted(copy));
    } else {
      try {
        var result = match.files().copy(match.node(), target, keepsPrivileges);
        if (result.succeeded()) {
          results.add(new CheckOutcome(check, true, copy));
          UntrustedFileCopy.describeDropped(result.stdout(), match.node().name())
              .map(dropped -> new CheckOutcome(SnapshotInspectionReport.PRIVILEGES, true, dropped))
              .ifPresent(results::add);
          copied.add(copy);
        } else {
          addFailure(check, HumanFormat.sanitize(result.errorLine()));
        }
      } catch (MountFailedException e) {
        results.add(e.toResult(check));
      }
    }
  }

  private void download(String check, Match match, Path target) throws StorageException {
    try {
      var problem = match.files().download(match.node(), target);
      results.add(new CheckOutcome(check, problem.isEmpty(), problem.orElse(target.toString())));
      if (problem.isEmpty()) {
        copied.add(target.toString());
      }
    } catch (MountFailedException e) {
      results.add(e.toResult(check));
    }
  }

  private List<Match> matches(String path) {
    return opened.stream()
        .flatMap(files ->
            pathWithin(files.content(), path)
                .flatMap(inside -> files.find(inside).stream())
                .map(node -> new Match(files, node)))
        .toList();
  }

  private CheckOutcome notFound(String check, String path) {
    if (!isValid(path)) {
      return new CheckOutcome(check, false, "the path must not contain '..'");
    }
    var reasons =
        unreadable.entrySet().stream()
            .filter(entry -> pathWithin(entry.getKey(), path).findAny().isPresent())
            .map(entry -> entry.getKey().label(entry.getValue()))
            .toList();
    if (reasons.isEmpty() && opened.isEmpty()) {
      return CheckOutcome.withoutSignature(check, Verdict.FAILED);
    }
    return reasons.isEmpty()
        ? new CheckOutcome(check, false, SnapshotInspectionReport.NOT_FOUND)
        : new CheckOutcome(check, Verdict.NOT_VERIFIABLE, String.join("; ", reasons));
  }

  private void beginStep(String action) throws Cancelled {
    progress.report(action, results.size(), 0);
    if (progress.isCancelled()) {
      throw new Cancelled("the inspection was stopped before it could " + action);
    }
  }

  private void addFailure(String check, String detail) {
    results.add(new CheckOutcome(check, false, detail));
  }
}
