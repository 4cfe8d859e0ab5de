package io.lumeo.block;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the holder of a busy block device: a mount, swap space, a stacked device or a process.
final class DeviceHolderFinder {
  /// Octal escapes, such as those for spaces, in the paths of `/proc/self/mountinfo`.
  private static final Pattern OCTAL = Pattern.compile("\\\\([0-7]{3})");

  private final Path proc;
  private final Path sys;

  DeviceHolderFinder() {
    this(Path.of("/"));
  }

  /// @param root the directory of `proc` and `sys`
  DeviceHolderFinder(Path root) {
    this.proc = root.resolve("proc");
    this.sys = root.resolve("sys");
  }

  /// A one-line message that names the device's holder and says how to release it.
  String describe(Path path, DeviceNumber number) throws IOException {
    var kernel = describeKernelUse(path, number);
    if (kernel.isPresent()) {
      return kernel.get();
    }
    var process = findProcess(path);
    if (process.isPresent()) {
      return "%s is in use by %s; stop it or use another device"
          .formatted(path, DeviceLock.describeProcess(process.get()));
    }
    return describeUnknownUse(path);
  }

  /// Like [#describe], but only for holders in the kernel, which any user can see.
  Optional<String> describeKernelUse(Path path, DeviceNumber number) throws IOException {
    var mountPoint = mountPoint(number);
    if (mountPoint.isPresent()) {
      return Optional.of(
          "%s is in use: it is mounted at %s; unmount it".formatted(path, mountPoint.get()));
    }
    if (isSwap(path)) {
      return Optional.of(
          "%s is in use: it is swap space; disable it with 'swapoff %s'".formatted(path, path));
    }
    var holders = holders(number);
    return holders.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "%s is in use: it is part of %s; deactivate that device"
                .formatted(path, String.join(" and ", holders)));
  }

  /// The message for a device whose holder is unknown.
  static String describeUnknownUse(Path path) {
    return "%s is in use: mounted, part of an active volume, or open elsewhere; unmount or deactivate it"
        .formatted(path);
  }

  /// A line of `mountinfo` is `36 35 98:0 /root /mount/point options …`.
  private Optional<String> mountPoint(DeviceNumber number) throws IOException {
    return Files.readAllLines(proc.resolve("self/mountinfo")).stream()
        .map(line -> line.split(" ", -1))
        .filter(fields -> fields.length > 4 && fields[2].equals(number.toString()))
        .map(fields ->
            OCTAL
                .matcher(fields[4])
                .replaceAll(code ->
                    Matcher.quoteReplacement(
                        Character.toString(Integer.parseInt(code.group(1), 8)))))
        .findFirst();
  }

  /// The kernel lists swap space by its canonical path: `/dev/dm-1`, not `/dev/vg/swap`.
  private boolean isSwap(Path path) throws IOException {
    var swaps = proc.resolve("swaps");
    var device = path.toRealPath();
    return Files.exists(swaps)
        && Files.readAllLines(swaps).stream().anyMatch(line -> line.startsWith(device + " "));
  }

  /// The devices stacked on this one, with their device-mapper names if they have any.
  private List<String> holders(DeviceNumber number) throws IOException {
    var directory = sys.resolve("dev/block").resolve(number.toString()).resolve("holders");
    var found = new ArrayList<String>();
    for (var holder : list(directory)) {
      var name = holder.resolve("dm/name");
      found.add(
          Files.exists(name)
              ? "%s (%s)".formatted(Files.readString(name).strip(), holder.getFileName())
              : holder.getFileName().toString());
    }
    return found;
  }

  /// Finds a process that has the device open. The kernel does not report which one claimed it, but
  /// Lumeo's devices have only one.
  private Optional<Long> findProcess(Path path) throws IOException {
    var target = path.toRealPath();
    for (var process : list(proc)) {
      var id = process.getFileName().toString();
      if (id.chars().allMatch(Character::isDigit) && hasOpen(process, target)) {
        return Optional.of(Long.parseLong(id));
      }
    }
    return Optional.empty();
  }

  private static boolean hasOpen(Path process, Path target) throws IOException {
    for (var file : list(process.resolve("fd"))) {
      if (linksTo(file, target)) {
        return true;
      }
    }
    return false;
  }

  private static boolean linksTo(Path file, Path target) throws IOException {
    try {
      return Files.readSymbolicLink(file).equals(target);
    } catch (NoSuchFileException | AccessDeniedException _) {
      return false; // already closed, or not accessible
    }
  }

  /// Lists a directory; empty if it no longer exists or is not accessible.
  private static List<Path> list(Path directory) throws IOException {
    try (var entries = Files.newDirectoryStream(directory)) {
      var found = new ArrayList<Path>();
      entries.forEach(found::add);
      return found;
    } catch (NoSuchFileException | AccessDeniedException _) {
      return List.of();
    } catch (DirectoryIteratorException e) {
      if (e.getCause() instanceof NoSuchFileException) {
        return List.of();
      }
      throw e.getCause();
    }
  }
}
