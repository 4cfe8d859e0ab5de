package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.filesystem.MountTable;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.health.BootReferenceFinder;
import io.lumeo.lvm.inventory.LvmHostState.VolumeContent;
import io.lumeo.lvm.report.DmTargetStatus;
import io.lumeo.lvm.report.LogicalVolumeAttributes;
import io.lumeo.lvm.report.LvmReport;
import io.lumeo.lvm.report.LvmReportCommand;
import io.lumeo.lvm.report.LvmReportParser;
import io.lumeo.lvm.report.LvmVersion;
import io.lumeo.lvm.report.UnreadableReportException;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.UsageSample;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Reads the [LvmHostState] of a host. Thread-safe.
public final class LvmStateReader {
  private static final Duration REPORT_DEADLINE = Duration.ofMinutes(2);
  private static final Duration DEADLINE = Duration.ofSeconds(20);

  private final HostCommandRunner host;
  private final InstantSource clock;

  private final CommandResultCache cache;
  private final LvmSettingsReader settings;
  private final VolumeContentReader contents;

  public LvmStateReader(CommandRunner commands, InstantSource clock) {
    this(new CommandResultCache(new HostCommandRunner(commands), clock), clock);
  }

  private LvmStateReader(CommandResultCache cache, InstantSource clock) {
    this.host = cache.host();
    this.clock = clock;

    this.cache = cache;
    this.settings = new LvmSettingsReader(cache);
    this.contents = new VolumeContentReader(host);
  }

  /// Reads LVM's report, kernel status, mounts and each volume's content. Settings may come from
  /// the cache.
  public LvmHostState read() throws StorageException {
    return read(false);
  }

  /// Reads the state in full detail, bypassing the cache.
  public LvmHostState readInDetail() throws StorageException {
    cache.invalidate();
    return read(true);
  }

  /// Invalidates cached settings and tools, before a decision or after a change.
  public void invalidateSettings() {
    cache.invalidate();
  }

  private LvmHostState read(boolean detailed) throws StorageException {
    var others = new ArrayList<>(List.of(DmStatusReader.COMMAND, MountTable.COMMAND));
    if (detailed) {
      others.add(LvmSettingsReader.MONITOR);
    }
    var state = prefetch(others).readAll(detailed);
    return state.isConsistent() ? state : readAll(detailed);
  }

  /// A reader with the usual commands and `others` prefetched.
  private LvmStateReader prefetch(List<HostCommand> others) throws StorageException {
    var batch = new ArrayList<>(List.of(reportCommand(false)));
    Stream.of(LvmSettingsReader.SETTINGS).filter(cache::isMissing).forEach(batch::add);
    batch.addAll(others);
    return new LvmStateReader(cache.withRunner(host.prefetch(batch)), clock);
  }

  private static HostCommand reportCommand(boolean quiet) {
    return HostCommand.of(LvmReportCommand.arguments(quiet)).withTimeout(REPORT_DEADLINE);
  }

  private LvmHostState readAll(boolean detailed) throws StorageException {
    var takenAt = clock.instant();
    var report = report();
    var warnings = warnings(report);
    return new LvmHostState(
        takenAt,
        settings.read(report, detailed),
        report,
        status(report, warnings),
        contents.readAll(report, detailed, warnings),
        warnings);
  }

  private static List<String> warnings(LvmReport report) {
    var warnings = new ArrayList<>(report.messages());
    warnings.addAll(LogicalVolumeAttributes.mismatches(report));
    return warnings;
  }

  /// Reads what planning needs: the report, the contents of these volumes only, and, if there are
  /// thin pools, the kernel status, which alone shows their health.
  public LvmHostState read(Set<String> volumes) throws StorageException {
    var state =
        prefetch(volumes.isEmpty() ? List.of() : List.of(MountTable.COMMAND)).readSelected(volumes);
    return state.isConsistent() ? state : readSelected(volumes);
  }

  /// Reads the state for planning, without probing any content.
  public LvmHostState readOutline() throws StorageException {
    return read(Set.of());
  }

  private LvmHostState readSelected(Set<String> volumes) throws StorageException {
    var takenAt = clock.instant();
    var report = report();
    var warnings = warnings(report);
    return new LvmHostState(
        takenAt,
        settings.read(report, false),
        report,
        report.thinPools().findAny().isPresent() ? status(report, warnings) : Map.of(),
        contents.of(report, volumes),
        warnings);
  }

  /// Rereads only LVM's report and the contents of these volumes.
  public LvmHostState refresh(LvmHostState before, Set<String> volumes) throws StorageException {
    return probed(before, clock.instant(), report(), volumes);
  }

  /// Rereads only the contents of these volumes.
  public LvmHostState withContents(LvmHostState before, Set<String> volumes)
      throws StorageException {
    return probed(before, before.takenAt(), before.report(), volumes);
  }

  private LvmHostState probed(
      LvmHostState before, Instant takenAt, LvmReport report, Set<String> volumes)
      throws StorageException {
    var probed = contents.of(report, volumes);
    return new LvmHostState(
        takenAt, before.settings(), report, before.status(), probed, before.warnings());
  }

  /// Samples the usage of pools, thin volumes and snapshots from the kernel alone, cheaply enough
  /// for every few seconds. Group allocation is left out: it changes only with LVM's metadata.
  ///
  /// @param known an earlier state, for names and fixed sizes. Volumes created since are left out
  public List<UsageSample> usage(LvmHostState known) throws StorageException {
    var statuses =
        new DmStatusReader(host.prefetch(List.of(DmStatusReader.COMMAND))).read(known.report());
    return known
        .report()
        .volumes()
        .filter(
            volume -> statuses.containsKey(volume.uuid()) && LvmInventoryMapper.isListed(volume))
        .map(volume -> VolumeUsageCalculator.sample(volume, statuses.get(volume.uuid())))
        .toList();
  }

  /// Returns a finder for boot-time references to volumes.
  public BootReferenceFinder bootReferences() {
    return new BootReferenceFinder(cache);
  }

  /// The version of the host's LVM.
  ///
  /// @throws StorageException if `lvm` cannot be run or prints no version
  public LvmVersion version() throws StorageException {
    // Without a device mapper it fails, but only after printing the version.
    var output = host.run(HostCommand.of("lvm", "version").withTimeout(DEADLINE));
    return LvmVersion.parse(output.stdout())
        .orElseThrow(() ->
            new StorageException.CommandFailed(
                "cannot determine the LVM version on %s: %s"
                    .formatted(host.host(), output.errorLine())));
  }

  /// LVM reports nothing to non-root users, yet succeeds if they may take its locks. A failing host
  /// would then look healthy.
  private static boolean isPermissionError(String message) {
    return message.contains("Running as a non-root user") || message.contains("Permission denied");
  }

  /// LVM's report. If a stray message has broken the JSON, retries once in quiet mode.
  LvmReport report() throws StorageException {
    try {
      return report(false);
    } catch (UnreadableReportException unreadable) {
      try {
        return report(true);
      } catch (UnreadableReportException again) {
        throw new StorageException.CommandFailed(
            "%s (on %s)".formatted(again.getMessage(), host.host()), again);
      }
    }
  }

  private LvmReport report(boolean quiet) throws StorageException, UnreadableReportException {
    var command = reportCommand(quiet);
    var result = host.run(command);
    boolean isReport = result.stdout().contains("\"report\"");
    if (!result.succeeded() && !isReport) {
      throw isPermissionError(result.stderr()) ? rootRequired() : host.toFailure(command, result);
    }
    if (result.truncated()) {
      throw new UnreadableReportException("LVM's report is truncated");
    }
    var report = LvmReportParser.parse(result.stdout());
    var messages = new ArrayList<>(report.messages());
    result.stderr().lines().map(String::strip).filter(l -> !l.isEmpty()).forEach(messages::add);
    if (report.groups().isEmpty()
        && messages.stream().anyMatch(LvmStateReader::isPermissionError)) {
      throw rootRequired();
    }
    return new LvmReport(report.groups(), report.freeDevices(), messages);
  }

  /// This host's LVM is the default system, so its user may only have forgotten to select a pool.
  private StorageException rootRequired() {
    var message =
        "LVM on %s requires root privileges; run as root or use --sudo".formatted(host.host());
    return host.host().equals(LocalCommandRunner.HOST)
        ? new StorageException.Denied(
            message,
            Remedy.manual("for a Lumeo pool, specify its directory with --dir or LUMEO_DIR"))
        : new StorageException.Denied(message);
  }

  /// The report is still useful without kernel status.
  private Map<String, DmTargetStatus> status(LvmReport report, List<String> warnings)
      throws StorageException {
    if (report.groups().isEmpty()) {
      return Map.of();
    }
    try {
      return new DmStatusReader(host).read(report);
    } catch (StorageException.CommandFailed e) {
      warnings.add(e.getMessage());
      return Map.of();
    }
  }

  /// The content of any block device.
  ///
  /// @throws StorageException.NotFound if there is no such block device
  public VolumeContent probe(String device) throws StorageException {
    return contents.ofDevice(device);
  }

  /// Whether a program is installed. It is run with `-V`, which it need not support.
  ///
  /// @throws StorageException if the host is unreachable or the program times out
  public boolean hasTool(String tool) throws StorageException {
    try {
      return cache
              .run(HostCommand.of(tool, "-V"), result -> result.exitCode() != COMMAND_NOT_FOUND)
              .exitCode()
          != COMMAND_NOT_FOUND;
    } catch (StorageException.CommandFailed notStarted) {
      return false;
    }
  }

  /// A shell's exit status for a missing program.
  private static final int COMMAND_NOT_FOUND = 127;
}
