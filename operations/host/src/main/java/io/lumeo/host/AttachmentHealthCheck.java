package io.lumeo.host;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.SwapAreas;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.host.share.ShareManager;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.FileSystemInfo;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Diagnoses this host's attachments within seconds, from their records, sysfs and a handshake with
/// each server. It opens no device and asks no storage system, because those may hang. Thread-safe.
public record AttachmentHealthCheck(AttachmentController attachments) {
  private static final DeviceAttacher DEVICES = DeviceAttacher.SYSTEM;
  private static final Duration STALL_TIME = Duration.ofSeconds(5);

  /// The problems of the selected attachments, and of those whose records are unreadable.
  public List<Problem> problems(Predicate<Attachment> selected) throws IOException {
    var attached =
        attachments.list(it -> it.isUnreadable() || (!it.isOwnDevice() && selected.test(it)));
    if (attached.isEmpty()) {
      return List.of();
    }
    var problems = new ArrayList<Problem>();
    var swap = SwapAreas.read();
    var waiting = waitReasons(attached);
    for (var status : attached) {
      ioProblem(status, waiting.get(status)).ifPresent(problems::add);
      recordProblem(status).ifPresent(problems::add);
      problems.addAll(swapProblems(status, swap));
      shareProblem(status).ifPresent(problems::add);
    }
    if (DEVICES.services.isDaemonStuck()) {
      problems.add(
          Problem.of(
              ProblemCode.MOUNT_UNSUPERVISED,
              "host daemon",
              "the daemon that supervises attached volumes does not respond",
              Remedy.inspect("pgrep -af 'Main helper'"),
              Remedy.manual(
                  "Kill that process. This interrupts no I/O, and the next command of root starts another.")));
    }
    return problems;
  }

  /// The devices of all layers of the selected attachments that depend on a server or a proxy.
  public static List<Path> servedDevices(Predicate<Attachment> selected) throws IOException {
    return layersOf(DEVICES.records(it -> !it.isOwnDevice() && selected.test(it)));
  }

  /// The [#servedDevices] that a search for physical volumes must not read: all but the plain
  /// devices that respond.
  public static List<Path> devicesToAvoid() throws IOException {
    var avoided = new ArrayList<>(DEVICES.records(it -> !it.isOwnDevice()));
    var plain = avoided.stream().filter(it -> it.purpose() == Attachment.Purpose.DEVICE).toList();
    if (!plain.isEmpty()) {
      avoided.removeAll(plain);
      waitReasons(LocalAttachmentController.SYSTEM.list(plain::contains))
          .keySet()
          .forEach(it -> avoided.add(it.attachment()));
    }
    return layersOf(avoided);
  }

  private static List<Path> layersOf(List<Attachment> records) throws IOException {
    var devices = records.isEmpty() ? Map.<String, Path>of() : DEVICES.kernel.byBackend();
    return records.stream()
        .map(DEVICES::stack)
        .flatMap(
            stack -> Stream.concat(stack.transport(devices).stream(), stack.top(devices).stream()))
        // A read-only view is named after the device below it.
        .flatMap(device -> Stream.of(device, devices.getOrDefault(device.toString(), device)))
        .distinct()
        .toList();
  }

  /// Probes all at once, so that their timeouts do not add up.
  private static Map<AttachmentStatus, String> waitReasons(List<AttachmentStatus> attached) {
    var reasons = new ConcurrentHashMap<AttachmentStatus, String>();
    try (var threads = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory())) {
      attached.forEach(status ->
          threads.execute(
              () -> waitReason(status).ifPresent(reason -> reasons.put(status, reason))));
    }
    return reasons;
  }

  /// The reason why an attachment's I/O waits, if it does.
  private static Optional<String> waitReason(AttachmentStatus status) {
    var attachment = status.attachment();
    try {
      // The address and the proxy of an attachment may be invisible from other namespaces.
      boolean isVisible = DEVICES.isSupervisedHere(attachment);
      if (isVisible && DEVICES.hasLostProxy(attachment)) {
        return Optional.of(DeviceAttacher.PROXY_EXITED);
      }
      var disk = SysfsBlockDevice.of(Path.of(status.device()));
      long completed = disk.completedRequests();
      var reason =
          isVisible || !TrustedDirectory.callerIsRoot()
              ? attachment.source().probeServer()
              : Optional.<String>empty();
      if (reason.isPresent()
          && disk.completedRequests() != completed
          && !attachment.source().isServerGone()) {
        reason = Optional.empty(); // its own connection works
      }
      return reason.isEmpty() && disk.isStalledFor(STALL_TIME)
          ? Optional.of(
              "%s has left requests unanswered for %d s; its pool may be full, or its storage may not respond"
                  .formatted(status.device(), STALL_TIME.toSeconds()))
          : reason;
    } catch (IOException _) {
      return Optional.empty(); // it has just been detached
    }
  }

  private static Optional<Problem> ioProblem(AttachmentStatus status, @Nullable String waitReason) {
    var failure =
        Optional.ofNullable(status.fileSystem())
            .filter(it -> it.state() == FileSystemInfo.MountState.FAILED)
            .map(FileSystemInfo::problem)
            .orElse(DEVICES.isAborted(status.attachment()) ? DeviceAttacher.ABORTED : null);
    if (failure != null) {
      return Optional.of(
          problem(
              ProblemCode.MOUNT_FAILED,
              status,
              "has failed: " + failure,
              release(status, "Stop the programs that use it, then release it: {command}")));
    }
    return Optional.ofNullable(waitReason)
        .map(reason ->
            problem(
                ProblemCode.MOUNT_WAITING,
                status,
                "is waiting: " + reason,
                Remedy.manual(
                    "Start the volume's server, restore the connection to it, or extend its pool if that is full."),
                release(
                    status, "Or fail its I/O and discard its unwritten data: {command} --force")));
  }

  private static Optional<Problem> recordProblem(AttachmentStatus status) {
    try {
      DEVICES.requireReadable(status.attachment());
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          problem(
              ProblemCode.MOUNT_UNSUPERVISED,
              status,
              "its record is unreadable: " + e.getMessage(),
              release(status, "Release the volume, and then mount it again: {command}")));
    }
  }

  private static Optional<Problem> shareProblem(AttachmentStatus status) throws IOException {
    var share = ShareManager.SYSTEM.find(status.attachment().id()).orElse(null);
    return share == null
        ? Optional.empty()
        : share.problems().stream()
            .map(it -> it.describe(share.share().name()))
            .reduce((first, second) -> first + "; " + second)
            .map(detail ->
                Problem.of(
                        ProblemCode.SHARE_FAILED,
                        "",
                        detail,
                        Remedy.manual("Remove the cause. The host daemon tries again every 30 s."))
                    .withSubject(
                        status.attachment().displayName(), status.attachment().volumeUuid()));
  }

  private static List<Problem> swapProblems(AttachmentStatus status, SwapAreas swap)
      throws IOException {
    try {
      return swap.on(SysfsBlockDevice.of(Path.of(status.device())), status.mountPoints()).stream()
          .map(path ->
              problem(
                  ProblemCode.SWAP_ON_VOLUME,
                  status,
                  "holds the swap area " + HumanFormat.sanitize(path),
                  RemedyAction.RUN_PROGRAM
                      .of("swapoff " + HumanFormat.shellQuote(path))
                      .withInstruction(
                          "Move the swap area to a disk, also in /etc/fstab: {command}")))
          .toList();
    } catch (NoSuchFileException _) {
      return List.of(); // it has just been detached
    }
  }

  private static Remedy release(AttachmentStatus status, String instruction) {
    return RemedyAction.UNMOUNT_VOLUME
        .of(status.mountPoints().stream().findFirst().orElse(status.device()))
        .withInstruction(instruction);
  }

  private static Problem problem(
      ProblemCode code, AttachmentStatus status, String clause, Remedy... remedies) {
    return Problem.of(code, "", status.description() + ", and " + clause, remedies)
        .withSubject(status.attachment().displayName(), status.attachment().volumeUuid());
  }
}
