package io.lumeo.host.share;

import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.MountTable;
import io.lumeo.storage.property.ShareAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Publishes shares in one file, which the administrator includes in `smb.conf`. It is joined from
/// a section file for each share.
record SambaServer(Path directory) implements ShareServer {
  private static final String SUFFIX = ".smb";
  private static final String COMMENT = "Lumeo volume ";
  private static final Pattern NAME = Pattern.compile("[\\w+.-]{1,80}");
  private static final Pattern SECTION = Pattern.compile("\\[(.*)]");
  private static final Pattern MODULES = Pattern.compile("MODULESDIR: (.*)");

  /// Samba or its clients give these a meaning of their own.
  private static final Set<String> RESERVED =
      Set.of("global", "globals", "homes", "printers", "netlogon", "sysvol");

  @Override
  public void publish(VolumeShare share) throws IOException {
    var file = sectionFile(share.key());
    ShareTools.requireInstalled("samba", "smbd");
    var configured = readConfiguration();
    try {
      requireFreeName(share, configured);
    } catch (StorageException.AlreadyExists | StorageException.InvalidArgument e) {
      withdraw(share.key());
      throw e;
    }
    var previous = publishedName(file);
    var modules = configured.getOrDefault("global", Map.of()).getOrDefault("vfs objects", "");
    boolean hasChanged =
        ShareTools.write(file, section(share, modules, hasPreviousVersions(share)));
    join();
    // A connection keeps the rights that it had when it was opened.
    boolean isRunning = reload(previous.filter(_ -> hasChanged));
    if (!readConfiguration().containsKey(canonical(share.name()))) {
      throw new StorageException.Unavailable(
          "Samba does not read Lumeo's shares; add the line 'include = %s' at the end of smb.conf"
              .formatted(includedFile()));
    } else if (!isRunning) {
      throw new StorageException.Unavailable("Samba is not running; start smbd");
    }
  }

  @Override
  public void withdraw(String key) throws IOException {
    var file = sectionFile(key);
    var name = publishedName(file);
    if (name.isPresent()) {
      join(other -> !other.equals(file));
      var _ = reload(name);
      Files.delete(file);
    }
  }

  /// Every setting that would admit a guest or leave the volume is overridden, because a share
  /// inherits those of `[global]`.
  ///
  /// @param modules the administrator's `vfs objects`
  static String section(VolumeShare share, String modules, boolean hasPreviousVersions) {
    var text =
        new StringBuilder(
            """
            [%1$s]
            comment = %2$s%1$s
            path = %3$s
            guest ok = no
            guest only = no
            wide links = no
            root preexec = findmnt --source '%4$s' --mountpoint '%3$s'
            root preexec close = yes
            """
                .formatted(share.name(), COMMENT, share.mount().path(), share.mount().source()));
    var access = share.smb();
    var readers = names(access, client -> client.mode() == ShareAccess.Mode.READ_ONLY);
    if (access.admitsAllUsers()) {
      text.append(readers.isEmpty() ? "read only = no\n" : "read only = yes\nwrite list =\n");
    } else {
      text.append(
          """
          read only = no
          valid users = %s
          read list = %s
          write list =
          """
              .formatted(names(access, _ -> true), readers));
    }
    if (hasPreviousVersions) {
      text.append(
          """
          vfs objects = %s
          shadow:mountpoint = %s
          shadow:snapdir = %s
          shadow:snapprefix = .
          shadow:delimiter = @GMT
          shadow:format = @GMT-%%Y.%%m.%%d-%%H.%%M.%%S
          shadow:localtime = no
          shadow:sort = desc
          shadow:fixinodes = yes
          """
              .formatted(
                  modules.contains("shadow_copy2") ? modules : (modules + " shadow_copy2").strip(),
                  share.mount().path(),
                  share.snapshotDirectory()));
    }
    return text.toString();
  }

  /// Samba would refuse every client of a share whose module is missing.
  private static boolean hasPreviousVersions(VolumeShare share) throws IOException {
    if (!MountTable.read().hasAutomountAt(share.snapshotDirectory())) {
      return false;
    }
    var modules = MODULES.matcher(ShareTools.run("smbd", "--build-options"));
    return modules.find() && Files.exists(Path.of(modules.group(1), "vfs", "shadow_copy2.so"));
  }

  private static String names(ShareAccess access, Predicate<ShareAccess.Client> selected) {
    return access.clients().stream()
        .filter(selected)
        .map(ShareAccess.Client::name)
        .collect(Collectors.joining(" "));
  }

  /// Samba merges the sections of one name, so a volume could otherwise take over another share.
  private void requireFreeName(VolumeShare share, Map<String, Map<String, String>> configured)
      throws IOException {
    var name = canonical(share.name());
    if (!NAME.matcher(share.name()).matches() || RESERVED.contains(name)) {
      throw new StorageException.InvalidArgument(
          "an SMB share cannot have the name '%s'; rename the volume"
              .formatted(HumanFormat.sanitize(share.name())));
    }
    var own = sectionFile(share.key());
    if (publishedName(own).map(SambaServer::canonical).filter(name::equals).isPresent()) {
      return;
    }
    boolean isTaken =
        configured.containsKey(name)
            || (configured.containsKey("homes") && (isUser(name) || isUser(share.name())));
    for (var other : ShareTools.list(directory, "*" + SUFFIX)) {
      isTaken |= publishedName(other).map(SambaServer::canonical).filter(name::equals).isPresent();
    }
    if (isTaken) {
      throw new StorageException.AlreadyExists(
          "Samba already has a share named '%s'; rename the volume or that share"
              .formatted(share.name()));
    }
  }

  private boolean isUser(String name) throws IOException {
    try {
      var _ = directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(name);
      return !name.matches("[0-9]+"); // any number is taken for a user ID
    } catch (UserPrincipalNotFoundException _) {
      return false;
    }
  }

  /// The parameters of each section, by its [#canonical] name.
  private static Map<String, Map<String, String>> readConfiguration() throws IOException {
    var sections = new HashMap<String, Map<String, String>>();
    Map<String, String> current = new HashMap<>();
    for (var line : ShareTools.run("testparm", "-s", "--skip-logic-checks").lines().toList()) {
      var header = SECTION.matcher(line);
      var parameter = line.split("=", 2);
      if (header.matches()) {
        current = sections.computeIfAbsent(canonical(header.group(1)), _ -> new HashMap<>());
      } else if (parameter.length == 2) {
        current.put(parameter[0].strip(), parameter[1].strip());
      }
    }
    return sections;
  }

  private static String canonical(String name) {
    return name.replace(" ", "").toLowerCase(Locale.ROOT);
  }

  private static Optional<String> publishedName(Path sectionFile) throws IOException {
    return ShareTools.read(sectionFile)
        .map(SECTION::matcher)
        .filter(header -> header.lookingAt())
        .map(header -> Objects.requireNonNull(header.group(1)));
  }

  private void join() throws IOException {
    join(_ -> true);
  }

  /// The last line returns to `[global]`, in case the file is included in the middle of that.
  private void join(Predicate<Path> selected) throws IOException {
    var text = new StringBuilder("# Written by Lumeo from the property share-smb.\n");
    for (var file : ShareTools.list(directory, "*" + SUFFIX)) {
      text.append(selected.test(file) ? Files.readString(file) + "\n" : "");
    }
    var _ = ShareTools.write(includedFile(), text + "[global]\n");
  }

  /// Returns when smbd has read its configuration, or false if it is not running.
  ///
  /// @param closed the share whose clients are disconnected
  private static boolean reload(Optional<String> closed) throws IOException {
    if (!ShareTools.isInstalled("smbcontrol")) {
      return false;
    }
    try {
      ShareTools.run("smbcontrol", "smbd", "reload-config");
    } catch (StorageException.Unavailable notRunning) {
      return false;
    }
    if (closed.isPresent()) {
      ShareTools.run("smbcontrol", "smbd", "close-share", closed.get());
    }
    ShareTools.run("smbcontrol", "smbd", "ping");
    return true;
  }

  private Path includedFile() {
    return directory.resolve("smb.conf");
  }

  private Path sectionFile(String key) {
    return directory.resolve(key + SUFFIX);
  }
}
