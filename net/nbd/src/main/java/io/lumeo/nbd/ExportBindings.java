package io.lumeo.nbd;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.block.holder.HolderLifetime;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/// Remembers which volume an export name stood for when a process of this host opened it, so that
/// the process never reconnects to another. A pool cannot record that, because the next server on
/// the socket may have another pool.
///
/// Each binding is a private file in memory, named after its process. It outlives the server, and
/// ends with that process, a reboot, or `NBD_CMD_DISC`. Clients whose process is unknown, as on
/// TCP, count as one process that never ends. Thread-safe.
public final class ExportBindings {
  /// The only directory in memory that every user has, also without a login session.
  public static final Path SHARED_MEMORY = Path.of("/dev/shm");

  private static final System.Logger LOG = System.getLogger(ExportBindings.class.getName());
  private static final String PREFIX = "lumeo-nbd.";

  /// The PID namespace, the PID and the start time. The random last part keeps another user from
  /// taking the name first.
  private static final Pattern FILE_NAME =
      Pattern.compile(Pattern.quote(PREFIX) + "(\\d{1,18})\\.(\\d{1,18})\\.(\\d{1,18})\\.\\d+");

  /// One connection's use of a binding.
  public interface BoundConnection {
    /// Ends the connection.
    ///
    /// @param isClean whether its client has announced that, and so will not reconnect
    void end(boolean isClean);
  }

  private final Path directory;

  /// The files of open connections.
  private final Set<Path> connected = new HashSet<>(); // guarded by this

  /// The files that have caused a refusal. Their clients try again every few seconds.
  private final Set<Path> reported = new HashSet<>(); // guarded by this

  public ExportBindings(Path directory) {
    this.directory = directory;
  }

  /// Binds the export name of a process to a volume. If the directory is unusable, it only logs
  /// that: serving a volume depends on nothing but its storage.
  ///
  /// @param server its address
  /// @param volume its [identity][NbdExport#identity]
  /// @throws StorageException.Denied if the name is bound to another volume
  public synchronized BoundConnection bind(
      HolderLifetime client, String server, String export, String volume)
      throws StorageException.Denied {
    // The scope of an unknown process is the server's own, which changes with its container.
    var process = client.pid() > 0 ? client : new HolderLifetime(client.boot(), 0, 0, 0, "");
    var address = server + "\0" + export + "\0";
    try {
      Path resumed = null;
      for (var file : disconnectedFilesOf(process)) {
        var content = Files.readString(file);
        if (content.equals(address + volume)) {
          resumed = file;
        } else if (content.startsWith(address)) {
          throw refusal(file, process, export);
        }
      }
      var file = resumed != null ? resumed : Files.writeString(create(process), address + volume);
      connected.add(file);
      return isClean -> end(file, isClean);
    } catch (StorageException.Denied e) {
      throw e;
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "cannot record in {0} which volume a client of {1} has open: {2}",
          directory,
          export,
          e);
      return _ -> {};
    }
  }

  /// Describes the processes that may reconnect to some volumes, whether or not they are connected.
  /// If the directory is unusable, it has no bindings.
  ///
  /// @param volumes the common beginning of their identities
  public synchronized List<String> clientsOf(String volumes) {
    var clients = new ArrayList<String>();
    try {
      var boot = HolderLifetime.ofProcess(ProcessHandle.current().pid()).boot();
      for (var binding : bindings(boot).entrySet()) {
        if (!binding.getValue().hasEnded(true)
            && contentOf(binding.getKey()).contains("\0" + volumes)) {
          long pid = binding.getValue().pid();
          clients.add(pid > 0 ? "process " + pid : "a guest whose process is unknown");
        }
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "cannot read the bindings in {0}: {1}", directory, e);
    }
    return clients;
  }

  private static String contentOf(Path file) throws IOException {
    try {
      return Files.readString(file);
    } catch (NoSuchFileException _) {
      return ""; // its client has just disconnected
    }
  }

  private StorageException.Denied refusal(Path file, HolderLifetime process, String export) {
    var message =
        process.pid() > 0
            ? "'%s' is not the volume that process %d had open under this name; serve that volume again, or restart the client"
                .formatted(export, process.pid())
            : "'%s' is not the volume that a guest had open under this name; serve that volume again, or stop that guest and delete %s"
                .formatted(export, file);
    if (reported.add(file)) {
      LOG.log(Level.WARNING, message);
    }
    return new StorageException.Denied(message);
  }

  private Path create(HolderLifetime process) throws IOException {
    return Files.createTempFile(
        directory,
        PREFIX + process.scope() + "." + process.pid() + "." + process.startTicks() + ".",
        "");
  }

  private synchronized void end(Path file, boolean isClean) {
    connected.remove(file);
    if (isClean) {
      remove(file);
    }
  }

  /// Also removes the files of processes that have ended.
  private List<Path> disconnectedFilesOf(HolderLifetime wanted) throws IOException {
    var found = new ArrayList<Path>();
    for (var binding : bindings(wanted.boot()).entrySet()) {
      if (connected.contains(binding.getKey())) {
        continue;
      }
      if (binding.getValue().equals(wanted)) {
        found.add(binding.getKey());
      } else if (binding.getValue().hasEnded(true)) {
        remove(binding.getKey());
      }
    }
    return found;
  }

  /// The process of each file.
  private Map<Path, HolderLifetime> bindings(String boot) throws IOException {
    var found = new HashMap<Path, HolderLifetime>();
    try (var files = Files.newDirectoryStream(directory, PREFIX + "*")) {
      for (var file : files) {
        var name = FILE_NAME.matcher(String.valueOf(file.getFileName()));
        if (name.matches() && isTrusted(file)) {
          found.put(
              file,
              new HolderLifetime(
                  boot,
                  Long.parseLong(name.group(1)),
                  Long.parseLong(name.group(2)),
                  Long.parseLong(name.group(3)),
                  ""));
        }
      }
    }
    return found;
  }

  private static boolean isTrusted(Path file) throws IOException {
    try {
      return TrustedDirectory.isOwnedByCallerOrRoot(file, LinkOption.NOFOLLOW_LINKS)
          && Files.isReadable(file);
    } catch (NoSuchFileException _) {
      return false; // another server has removed it
    }
  }

  private void remove(Path file) {
    reported.remove(file);
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot remove {0}: {1}", file, e);
    }
  }
}
