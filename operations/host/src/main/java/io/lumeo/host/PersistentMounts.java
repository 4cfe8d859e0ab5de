package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.filesystem.FstabFile;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The volumes that are mounted at boot: the lines of type `lumeo` in fstab.
public record PersistentMounts(FstabFile fstab) {
  public static final PersistentMounts SYSTEM = new PersistentMounts(FstabFile.SYSTEM);

  private static final Path MOUNT_HELPER = Path.of("/sbin/mount.lumeo");

  /// Only for [#warningFor]. The volume is mounted by name, so that a restored one takes its place.
  private static final String UUID_OPTION = "x-lumeo.uuid=";

  /// The option that names the key of an encrypted volume.
  public static final String KEY_FILE_OPTION = "key-file=";

  /// The default of 90 seconds is too short for a file system check.
  private static final String TIMEOUT_OPTION = "x-systemd.mount-timeout=";

  /// Adds or replaces the line of a volume. Its server starts after the local file systems, and a
  /// missing volume must not stop the boot.
  ///
  /// @param address valid in any working directory
  public void add(
      StorageAddress address, Attachment attachment, Path mountPoint, List<String> options)
      throws IOException {
    add(address, attachment.volumeUuid(), StorageUnits.serving(attachment), mountPoint, options);
  }

  /// Adds the line of a recovered volume, whose server need not run.
  ///
  /// @param directory of its pool or gateway
  /// @return false if fstab mounts another volume there
  /// @throws IOException if the caller is not root, or fstab cannot be written
  public static boolean restore(
      StorageAddress address,
      String uuid,
      Optional<Path> directory,
      Path mountPoint,
      List<String> options,
      Consumer<String> warnings)
      throws IOException {
    var present = SYSTEM.at(mountPoint.toString());
    if (present.isPresent() && !present.get().source().equals(address.toString())) {
      return false;
    }
    VolumeMounter.requireRoot();
    linkMountHelper(warnings);
    Files.createDirectories(mountPoint);
    var units =
        directory.isEmpty()
            ? List.<String>of()
            : StorageUnits.serving(
                directory.get().toRealPath(), Files.getOwner(directory.get()).getName());
    SYSTEM.add(address, uuid, units, mountPoint, options);
    return true;
  }

  /// The key file in the options of a mount.
  public static Optional<Path> keyFileIn(List<String> options) {
    return options.reversed().stream()
        .filter(option -> option.startsWith(KEY_FILE_OPTION))
        .findFirst()
        .map(option -> Path.of(option.substring(KEY_FILE_OPTION.length())));
  }

  /// Returns the options with this key file.
  ///
  /// @throws StorageException if fstab cannot name that path
  public static List<String> withKeyFile(List<String> options, String keyFile)
      throws StorageException {
    if (keyFile.contains(",") || keyFile.contains("\"")) {
      throw new StorageException.InvalidArgument(
          "fstab cannot name the key file %s; choose a path without commas and quotes"
              .formatted(keyFile));
    }
    return Stream.concat(
            options.stream().filter(option -> !option.startsWith(KEY_FILE_OPTION)),
            Stream.of(KEY_FILE_OPTION + keyFile))
        .toList();
  }

  /// Changes the key file in the line of a volume, if it has a line.
  public void setKeyFile(Attachment attachment, Path keyFile) throws IOException {
    var entry =
        of(attachment.volumeUuid(), Optional.ofNullable(attachment.directory()).map(Path::of))
            .orElse(null);
    if (entry != null) {
      fstab.put(entry.source(), entry.target(), withKeyFile(entry.options(), keyFile.toString()));
      reloadSystemd();
    }
  }

  /// The lines that name a pool's directory, a file in it, or its service.
  List<PoolReference> referencesTo(Path source, Path target) throws IOException {
    var references = new ArrayList<PoolReference>();
    for (var entry : fstab.entries()) {
      int colon = Math.max(0, entry.source().lastIndexOf(':'));
      var address =
          relocate(entry.source().substring(0, colon), source, target)
              + entry.source().substring(colon);
      var options = new ArrayList<String>();
      for (var option : entry.options()) {
        int value = option.indexOf('=') + 1;
        options.add(option.substring(0, value) + relocate(option.substring(value), source, target));
      }
      if (!address.equals(entry.source()) || !options.equals(entry.options())) {
        references.add(
            new PoolReference(
                "the fstab line of " + entry.target(),
                true,
                () -> replace(entry, address, options)));
      }
    }
    return references;
  }

  private static String relocate(String text, Path source, Path target) throws IOException {
    if (text.equals(StorageUnits.ofPool(source))) {
      return StorageUnits.ofPool(target);
    }
    return text.startsWith("/")
        ? PoolReference.relocate(Path.of(text), source, target).toString()
        : text;
  }

  /// Gives a line another volume address and options.
  public void replace(FstabFile.Entry entry, String address, List<String> options)
      throws IOException {
    fstab.replace(entry, new FstabFile.Entry(address, entry.target(), entry.type(), options));
    reloadSystemd();
  }

  /// The mount points whose lines name a key file.
  public List<String> usingKeyFile(Path keyFile) throws IOException {
    return fstab.entries().stream()
        .filter(entry -> keyFileIn(entry.options()).equals(Optional.of(keyFile)))
        .map(FstabFile.Entry::target)
        .toList();
  }

  /// The options of a line without those that belong to its machine.
  public static List<String> userOptions(List<String> options) {
    return options.stream()
        .filter(option ->
            Stream.of(UUID_OPTION, "x-systemd.after=lumeo", "config=")
                .noneMatch(option::startsWith))
        .toList();
  }

  private void add(
      StorageAddress address,
      String uuid,
      List<String> units,
      Path mountPoint,
      List<String> options)
      throws IOException {
    var all = new LinkedHashSet<>(options);
    all.addAll(List.of("_netdev", "nofail", UUID_OPTION + uuid));
    if (options.stream().noneMatch(option -> option.startsWith(TIMEOUT_OPTION))) {
      all.add(TIMEOUT_OPTION + "1h");
    }
    units.forEach(unit -> all.add("x-systemd.after=" + unit));
    fstab.put(address.toString(), mountPoint.toString(), List.copyOf(all));
    reloadSystemd();
  }

  /// Makes sure that `mount` finds its helper, which only a package installs, and warns if nothing
  /// starts the volume's server at boot.
  public static void prepareBoot(Attachment attachment, Consumer<String> warnings)
      throws IOException {
    linkMountHelper(warnings);
    var units = StorageUnits.serving(attachment);
    if (!units.isEmpty() && !isAnyEnabled(units)) {
      warnings.accept(
          "the mount fails at boot unless the server of %s starts too; for a pool, run '%s'"
              .formatted(
                  attachment.directory(),
                  RemedyAction.INSTALL_SERVICE
                      .of(String.valueOf(attachment.directory()))
                      .command()));
    }
  }

  private static boolean isAnyEnabled(List<String> units) throws IOException {
    for (var unit : ExternalToolRunner.hasSystemd() ? units : List.<String>of()) {
      if (new ExternalToolRunner()
              .run("systemd", List.of("systemctl", "is-enabled", unit))
              .exitCode()
          == 0) {
        return true;
      }
    }
    return false;
  }

  /// Removes the line of a mount point.
  public void remove(String mountPoint) throws IOException {
    fstab.remove(mountPoint);
    reloadSystemd();
  }

  /// The line of a mount point.
  public Optional<FstabFile.Entry> at(String mountPoint) throws IOException {
    return fstab.entries().stream().filter(entry -> entry.target().equals(mountPoint)).findFirst();
  }

  /// The line of a volume.
  ///
  /// @param directory of its pool, if the lines of the pool's copies must not match
  public Optional<FstabFile.Entry> of(String uuid, Optional<Path> directory) throws IOException {
    for (var entry : fstab.entries()) {
      if (entry.options().contains(UUID_OPTION + uuid)
          && (directory.isEmpty() || !namesAnotherPool(entry, directory.get()))) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }

  private static boolean namesAnotherPool(FstabFile.Entry entry, Path directory)
      throws IOException {
    var named = Path.of(entry.source().substring(0, Math.max(0, entry.source().lastIndexOf(':'))));
    return named.isAbsolute()
        && StorageDirectories.containsPool(named)
        && !Files.isSameFile(named, directory);
  }

  /// The warning for deleting a volume, if it is mounted at boot.
  Optional<Message> warningFor(String uuid) throws StorageException {
    try {
      return of(uuid, Optional.empty())
          .map(entry ->
              Message.of(
                  "%s mounts %s at boot, which will fail; correct that line, or remove it with '%s'",
                  fstab.file(),
                  entry.source(),
                  RemedyAction.REMOVE_PERSISTENT_MOUNT.of(entry.target()).command()));
    } catch (AccessDeniedException _) {
      return Optional.empty(); // only a hint is lost
    } catch (IOException e) {
      throw StorageException.withContext("read " + fstab.file(), e);
    }
  }

  /// Checks that a volume may leave its system.
  ///
  /// @throws StorageException if it is mounted at boot
  public static void requireNone(String uuid) throws StorageException {
    var warning = SYSTEM.warningFor(uuid);
    if (warning.isPresent()) {
      throw new StorageException.Refused(warning.get());
    }
  }

  private static void reloadSystemd() throws IOException {
    if (ExternalToolRunner.hasSystemd()) {
      new ExternalToolRunner().runChecked("systemd", List.of("systemctl", "daemon-reload"));
    }
  }

  /// Makes sure that `mount` finds the helper for the type `lumeo`, which only a package installs.
  public static void linkMountHelper(Consumer<String> warnings) throws IOException {
    var launcher = System.getProperty("lumeo.command");
    if (launcher != null && Files.notExists(MOUNT_HELPER)) {
      var program = Path.of(launcher).toRealPath().resolveSibling(MOUNT_HELPER.getFileName());
      Files.deleteIfExists(MOUNT_HELPER); // a link to an installation that is gone
      Files.createSymbolicLink(MOUNT_HELPER, program);
      warnings.accept(
          "linked %s to %s, which root now runs at boot".formatted(MOUNT_HELPER, program));
    }
  }
}
