package io.lumeo.service.environment;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.filesystem.SysfsBlockDevice;
import io.lumeo.host.Attachment;
import io.lumeo.host.AttachmentHealthCheck;
import io.lumeo.lvm.LvmCommandBuilder;
import io.lumeo.lvm.LvmDeviceFilters;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.Severity;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Keeps the LVM commands that Lumeo runs on this host off the devices of attached volumes. LVM
/// reads every block device, and would hang on one that waits for its server or for space.
/// Thread-safe.
///
/// @param commands runs programs on this host
public record LvmScanGuard(CommandRunner commands) implements CommandRunner {
  private static final System.Logger LOG = System.getLogger(LvmScanGuard.class.getName());

  @Override
  public String host() {
    return commands.host();
  }

  @Override
  public CommandResult run(HostCommand command) throws HostCommandException, InterruptedException {
    return commands.run(guarded(command));
  }

  @Override
  public CommandRunner prefetch(List<HostCommand> batch)
      throws HostCommandException, InterruptedException {
    // A guarded command is left out, because its filter may have changed when its result is wanted.
    return new LvmScanGuard(
        commands.prefetch(
            namesOf(() -> AttachmentHealthCheck.servedDevices(_ -> true)).isEmpty()
                ? batch
                : batch.stream().filter(it -> !scans(it)).toList()));
  }

  /// The problem that the host's own LVM commands have, if its filters accept a selected volume. It
  /// is only a note if no logical volume is active.
  Optional<Problem> checkHostFilter(Predicate<Attachment> selected) throws IOException {
    try {
      var devices = namesOf(() -> AttachmentHealthCheck.servedDevices(selected));
      var filters = devices.isEmpty() ? null : LvmDeviceFilters.read(commands).orElse(null);
      var scanned =
          devices.stream()
              .filter(names -> filters != null && filters.accepts(names))
              .map(List::getFirst)
              .toList();
      if (filters == null || scanned.isEmpty()) {
        return Optional.empty();
      }
      var prefixes =
          scanned.stream().map(name -> name.replaceFirst("(?<=lumeo-).*|\\d+$", "")).toList();
      return Optional.of(
          Problem.of(
                  ProblemCode.LVM_SCANS_VOLUMES,
                  "lvm.conf",
                  "LVM scans the attached volumes at " + String.join(", ", scanned),
                  Remedy.manual(
                      "Unless it hides one of your physical volumes, set this in the devices section of /etc/lvm/lvm.conf: "
                          + filters.globalFilterWithout(prefixes)))
              .withSeverity(hasActiveLogicalVolume() ? Severity.WARNING : Severity.INFO));
    } catch (HostCommandException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot check the device filters of LVM: {0}",
          e.getMessage());
      return Optional.empty();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  private static boolean hasActiveLogicalVolume() throws IOException {
    try (var disks = Files.newDirectoryStream(Path.of("/sys/block"), "dm-*")) {
      for (var disk : disks) {
        try {
          if (Files.readString(disk.resolve("dm/uuid")).startsWith("LVM-")) {
            return true;
          }
        } catch (IOException _) {
          // It has just been removed.
        }
      }
    }
    return false;
  }

  private static boolean scans(HostCommand command) {
    return command.arguments().contains(LvmCommandBuilder.CONFIG);
  }

  private HostCommand guarded(HostCommand command)
      throws HostCommandException, InterruptedException {
    var avoided =
        scans(command) ? namesOf(AttachmentHealthCheck::devicesToAvoid) : List.<List<String>>of();
    var filters = avoided.isEmpty() ? null : LvmDeviceFilters.read(commands).orElse(null);
    if (filters == null || filters.hasDevicesFile()) {
      return command;
    }
    var names = avoided.stream().flatMap(List::stream).toList();
    var arguments = new ArrayList<>(command.arguments());
    arguments.set(
        arguments.indexOf(LvmCommandBuilder.CONFIG),
        LvmCommandBuilder.CONFIG + " " + filters.settingWithout(names));
    return command.withArguments(arguments);
  }

  private interface DeviceQuery {
    List<Path> run() throws IOException;
  }

  /// The names of each device: first its usual one, and then the links that udev has made. LVM must
  /// also work if they are unknown.
  private static List<List<String>> namesOf(DeviceQuery query) {
    var all = new ArrayList<List<String>>();
    try {
      for (var device : query.run()) {
        var disk = SysfsBlockDevice.of(device);
        var names = new ArrayList<String>();
        disk.mapperPath().ifPresent(names::add);
        names.add(device.toString());
        var database = Path.of("/run/udev/data/b" + disk.number());
        if (Files.exists(database)) {
          names.add("/dev/block/" + disk.number());
          // A volume's content chooses its label: it may contain any character, or be that of
          // another device.
          for (var line : Files.readAllLines(database, StandardCharsets.ISO_8859_1)) {
            var link = line.matches("S:[\\w/:.-]+") ? Path.of("/dev", line.substring(2)) : null;
            if (link != null && Files.exists(link) && Files.isSameFile(link, device)) {
              names.add(link.toString());
            }
          }
        }
        all.add(names);
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot list the devices that LVM must not scan: {0}",
          e.getMessage());
    }
    return all;
  }
}
