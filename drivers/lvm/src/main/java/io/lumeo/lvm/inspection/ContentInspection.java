package io.lumeo.lvm.inspection;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.HostCommands;
import io.lumeo.lvm.inspection.PrivateMount.NotMounted;
import io.lumeo.lvm.inspection.SnapshotFiles.Node;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Cancelled;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.content.InspectionReport;
import io.lumeo.storage.content.InspectionReport.CheckOutcome;
import io.lumeo.storage.content.InspectionReport.Verdict;
import io.lumeo.storage.content.InspectionRequest;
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
public final class ContentInspection {
  private static final Pattern IN_PARTITION = Pattern.compile("(\\d{1,9}):(/.*)", Pattern.DOTALL);

  private final HostCommands host;
  private final List<DiskContent> contents;
  private final PrivateMount mount;
  private final ProgressMonitor progress;
  private final List<CheckOutcome> findings = new ArrayList<>();
  private final List<String> copied = new ArrayList<>();
  private final List<SnapshotFiles> opened = new ArrayList<>();

  /// Contents that may hold files but are unreadable, and why.
  private final Map<DiskContent, String> closed = new LinkedHashMap<>();

  private record Match(SnapshotFiles files, Node node) {}

  public ContentInspection(
      HostCommands host, List<DiskContent> contents, PrivateMount mount, ProgressMonitor progress) {
    this.host = host;
    this.contents = contents;
    this.mount = mount;
    this.progress = progress;
  }

  /// Runs the requested checks.
  ///
  /// @throws StorageSystemException if a command cannot be run, the target directory is not absolute, or
  ///     the inspection is cancelled
  public InspectionReport inspect(InspectionRequest request) throws StorageSystemException {
    for (var content : contents) {
      if (request.checkFileSystem()) {
        step("check the file system");
        findings.add(new FileSystemCheck(host, mount, content, progress).run());
      }
      open(content, request);
    }
    request.sentinels().forEach(this::sentinel);
    new TreeMap<>(request.checksums()).forEach(this::checksum);
    for (var path : request.copyOut()) {
      copyOut(path, request);
    }
    var inspection = new InspectionReport(List.copyOf(findings), List.copyOf(copied));
    if (progress.isCancelled() && inspection.verdict() == Verdict.FAILED) {
      // Ctrl-C also kills the checker, which then appears to have found damage.
      var first = inspection.checksWith(Verdict.FAILED).getFirst();
      throw new Cancelled(
          "the inspection was stopped, so this failure is unconfirmed: %s: %s"
              .formatted(first.check(), first.detail()));
    }
    return inspection;
  }

  private void open(DiskContent content, InspectionRequest request) throws StorageSystemException {
    if (!content.isSupported()) {
      if (content.mayHoldFiles()) {
        closed.put(content, content.whyUnsupported());
      }
      return;
    }
    step("search for files");
    var summed = request.checksums().keySet();
    var all = Stream.of(request.sentinels(), summed, request.copyOut()).flatMap(Collection::stream);
    var files = new SnapshotFiles(mount, content, progress);
    try {
      files.load(all.flatMap(path -> within(content, path)).toList());
      files.loadSums(summed.stream().flatMap(path -> within(content, path)).toList());
      opened.add(files);
    } catch (NotMounted e) {
      closed.put(content, String.valueOf(e.getMessage()));
    }
  }

  /// Strips the partition number from a path; empty if the path cannot be in this partition.
  private static Stream<String> within(DiskContent content, String path) {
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

  private void sentinel(String path) {
    var check = "find " + HumanFormat.sanitize(path);
    var matches = matches(path);
    findings.add(
        matches.isEmpty()
            ? notFound(check, path)
            : new CheckOutcome(check, true, matches.getFirst().files().content().label("file exists")));
  }

  private void checksum(String path, String expected) {
    var check = "checksum of " + HumanFormat.sanitize(path);
    var matches = matches(path);
    var sums = matches.stream().flatMap(match -> match.files().sum(match.node()).stream()).toList();
    var wanted = expected.toLowerCase(Locale.ROOT);
    if (matches.isEmpty()) {
      findings.add(notFound(check, path));
    } else if (sums.isEmpty()) {
      failed(
          check,
          matches.getFirst().node().isRegular() ? "cannot read the file" : "not a regular file");
    } else if (sums.contains(wanted)) {
      findings.add(new CheckOutcome(check, true, wanted));
    } else {
      failed(check, "found %s, expected %s".formatted(sums.getFirst(), HumanFormat.sanitize(expected)));
    }
  }

  private void copyOut(String path, InspectionRequest request) throws StorageSystemException {
    var check = "copy " + HumanFormat.sanitize(path);
    step(check);
    var download = request.downloadTo();
    var target = download == null ? request.copyTo() : download;
    if (target == null || !target.isAbsolute()) {
      throw new Refused("the target directory must be given as an absolute path");
    }
    var matches = matches(path);
    if (matches.isEmpty()) {
      findings.add(notFound(check, path));
    } else if (matches.size() > 1) {
      failed(check, "found in multiple partitions; specify one: " + choices(matches));
    } else if (download != null) {
      download(check, matches.getFirst(), download);
    } else {
      copyOut(check, matches.getFirst(), target);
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

  private void copyOut(String check, Match match, Path target) throws StorageSystemException {
    var copy = target.resolve(match.node().name()).toString();
    if (!match.node().isRegular() && !match.node().isDirectory()) {
      // A copied device node would give access to a device of the host.
      failed(check, "not a regular file or directory");
    } else if (!host.run(HostCommand.of("test", "-d", target.toString())).succeeded()) {
      failed(check, "directory %s does not exist on that host; create it first".formatted(target));
    } else if (host.run(HostCommand.of("test", "-e", copy)).succeeded()) {
      failed(
          check,
          "%s already exists; choose another directory".formatted(copy));
    } else {
      try {
        var result = match.files().copy(match.node(), target);
        if (result.succeeded()) {
          findings.add(new CheckOutcome(check, true, copy));
          copied.add(copy);
        } else {
          failed(check, HumanFormat.sanitize(result.errorLine()));
        }
      } catch (NotMounted e) {
        findings.add(e.as(check));
      }
    }
  }

  private void download(String check, Match match, Path target) throws StorageSystemException {
    try {
      var problem = match.files().download(match.node(), target);
      findings.add(new CheckOutcome(check, problem.isEmpty(), problem.orElse(target.toString())));
      if (problem.isEmpty()) {
        copied.add(target.toString());
      }
    } catch (NotMounted e) {
      findings.add(e.as(check));
    }
  }

  private List<Match> matches(String path) {
    return opened.stream()
        .flatMap(files ->
            within(files.content(), path)
                .flatMap(inside -> files.find(inside).stream())
                .map(node -> new Match(files, node)))
        .toList();
  }

  private CheckOutcome notFound(String check, String path) {
    if (!isValid(path)) {
      return new CheckOutcome(check, false, "the path must not contain '..'");
    }
    var reasons =
        closed.entrySet().stream()
            .filter(entry -> within(entry.getKey(), path).findAny().isPresent())
            .map(entry -> entry.getKey().label(entry.getValue()))
            .toList();
    if (reasons.isEmpty() && opened.isEmpty()) {
      return CheckOutcome.withoutSignature(check, Verdict.FAILED);
    }
    return reasons.isEmpty()
        ? new CheckOutcome(check, false, "file not found")
        : new CheckOutcome(check, Verdict.NOT_VERIFIABLE, String.join("; ", reasons));
  }

  private void step(String what) throws Cancelled {
    progress.report(what, findings.size(), 0);
    if (progress.isCancelled()) {
      throw new Cancelled("the inspection was stopped before it could " + what);
    }
  }

  private void failed(String check, String detail) {
    findings.add(new CheckOutcome(check, false, detail));
  }
}
