package io.lumeo.host.share;

import io.lumeo.block.StorageException;
import io.lumeo.filesystem.MountTable;
import io.lumeo.storage.property.ShareAccess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Publishes shares through the kernel's NFS server. Each has a file in `exports.d`, so that it
/// survives a restart of the server, and is exported by itself: `exportfs -r` would drop the
/// exports that an administrator has made by hand.
///
/// @param exports `/etc/exports`
record KernelNfsServer(Path exports) implements ShareServer {
  private static final String PREFIX = "lumeo-";
  private static final String SUFFIX = ".exports";
  private static final Path CONTROL = Path.of("/proc/fs/nfsd");
  private static final Path TABLE = Path.of("/var/lib/nfs/etab");

  /// One line of a share's file.
  record Export(String path, String client, String options) {
    private static final Pattern LINE = Pattern.compile("(?m)^\"(.*)\" (\\S+)\\((.*)\\)$");

    String line() {
      return "\"%s\" %s(%s)\n".formatted(path, client, options);
    }

    /// The argument of `exportfs`, in which an IPv6 address has brackets.
    String argument() {
      return (client.contains(":") ? client.replaceFirst("^[^/]*", "[$0]") : client) + ":" + path;
    }
  }

  @Override
  public void publish(VolumeShare share) throws IOException {
    ShareTools.requireInstalled("nfs-kernel-server", "exportfs");
    var file = file(share.key());
    var wanted = exportsOf(share);
    for (var old : read(file)) {
      if (wanted.stream().noneMatch(it -> it.argument().equals(old.argument()))) {
        unexport(old);
      }
    }
    if (isExportedByAdministrator(share.mount().path())) {
      Files.deleteIfExists(file);
      throw new StorageException.AlreadyExists(
          "%s or %s already exports %s; remove that line, or set share-nfs=off"
              .formatted(exports, directory(), share.mount().path()));
    }
    Files.createDirectories(directory());
    var _ =
        ShareTools.write(
            file,
            wanted.stream()
                .map(Export::line)
                .collect(
                    Collectors.joining(
                        "", "# Written by Lumeo from the property share-nfs.\n", "")));
    if (!isRunning()) {
      throw new StorageException.Unavailable("the NFS server is not running; start nfs-server");
    }
    for (var export : wanted) {
      ShareTools.run("exportfs", "-i", "-o", export.options(), export.argument());
    }
  }

  @Override
  public void withdraw(String key) throws IOException {
    var published = read(file(key));
    for (var export : published) {
      unexport(export);
    }
    Files.deleteIfExists(file(key));
  }

  /// Revokes the locks and delegations of a withdrawn share, which would keep it from being
  /// unmounted until their leases end.
  void releaseFiles(String mountPoint) throws IOException {
    if (isRunning() && MountTable.read().at(mountPoint).isPresent()) {
      Files.writeString(CONTROL.resolve("unlock_filesystem"), escaped(mountPoint) + "\n");
    }
  }

  /// The keys of all files, which outlast a crash of the host.
  List<String> keys() throws IOException {
    return ShareTools.list(directory(), PREFIX + "????????-????-????-????-????????????" + SUFFIX)
        .stream()
        .map(file -> String.valueOf(file.getFileName()))
        .map(name -> name.substring(PREFIX.length(), name.length() - SUFFIX.length()))
        .toList();
  }

  /// `mountpoint` keeps the empty directory from being exported. Without `fsid` the server would
  /// identify the file system by its device, which changes, or its UUID, which clones share.
  static List<Export> exportsOf(VolumeShare share) {
    return share.nfs().clients().stream()
        .map(client ->
            new Export(
                share.mount().path(),
                client.name(),
                "%s,sync,no_subtree_check,mountpoint,fsid=%s"
                    .formatted(optionsOf(client.mode()), share.key())))
        .toList();
  }

  private static String optionsOf(ShareAccess.Mode mode) {
    return switch (mode) {
      case READ_WRITE -> "rw,root_squash";
      case READ_ONLY -> "ro,root_squash";
      case ROOT -> "rw,no_root_squash";
    };
  }

  /// The command fails for an export that the server does not have, so its table decides.
  private static void unexport(Export export) throws IOException {
    try {
      if (ShareTools.isInstalled("exportfs")) {
        ShareTools.run("exportfs", "-u", export.argument());
      }
    } catch (StorageException.Unavailable e) {
      var entry = "%s\t%s(".formatted(escaped(export.path()), export.client());
      if (ShareTools.read(TABLE).orElse("").lines().anyMatch(line -> line.startsWith(entry))) {
        throw e;
      }
    }
  }

  private boolean isExportedByAdministrator(String path) throws IOException {
    var files = new ArrayList<>(ShareTools.list(directory(), "*" + SUFFIX));
    files.removeAll(keys().stream().map(this::file).toList());
    files.add(exports);
    var line =
        Pattern.compile(
            "(?m)^\\s*\"?(%s|%s)/*\"?(\\s|$)"
                .formatted(Pattern.quote(path), Pattern.quote(escaped(path))));
    for (var file : files) {
      if (Files.exists(file)
          && line.matcher(new String(Files.readAllBytes(file), StandardCharsets.UTF_8)).find()) {
        return true;
      }
    }
    return false;
  }

  private static String escaped(String path) {
    return path.replace(" ", "\\040");
  }

  private static boolean isRunning() throws IOException {
    return !ShareTools.read(CONTROL.resolve("threads")).orElse("0").strip().equals("0");
  }

  private static List<Export> read(Path file) throws IOException {
    return Export.LINE
        .matcher(ShareTools.read(file).orElse(""))
        .results()
        .map(line -> new Export(line.group(1), line.group(2), line.group(3)))
        .toList();
  }

  private Path directory() {
    return Path.of(exports + ".d");
  }

  private Path file(String key) {
    return directory().resolve(PREFIX + key + SUFFIX);
  }
}
