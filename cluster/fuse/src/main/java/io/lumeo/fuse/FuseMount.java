package io.lumeo.fuse;

import io.lumeo.block.StorageException;
import io.lumeo.block.linux.FuseDevice;
import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A FUSE mount of the cluster's files. It supports random reads and sequential writes; a file is
/// stored atomically when it is closed. Requests wait while the cluster is unavailable, until the
/// mount is closed or their caller is killed.
///
/// One thread opens, serves and closes the mount; any thread may call [#stop].
public final class FuseMount implements Closeable {
  private static final System.Logger LOG = System.getLogger(FuseMount.class.getName());

  /// The largest write plus its headers.
  private static final int REQUEST_BYTES = FuseReplyEncoder.MAX_WRITE_BYTES + 4096;

  private static final long KILL_CHECK_MILLIS = 500;

  private static final String OPTIONS =
      "fsname=lumeo,subtype=lumeo,nosuid,nodev,default_permissions";

  /// How to mount.
  ///
  /// @param allowOther whether other users may enter it; the permissions of the files then apply
  /// @param capacity answers `df`, on any thread, and must not wait through an outage
  public record Options(boolean readOnly, boolean allowOther, Supplier<Capacity> capacity) {}

  /// The space for files, in bytes of their content.
  public record Capacity(long sizeBytes, long freeBytes) {}

  private final ClusterFileStore files;
  private final Path directory;
  private final FuseDevice device;
  private final FuseRequestHandler session;
  private final PendingRequestTracker pending;

  /// The kernel sends at most one request per calling thread, plus a dozen.
  private final ExecutorService requests = threads("fuse-request-");

  private final ExecutorService helpers = threads("fuse-helper-");
  private boolean stopped;
  private boolean unmounted;

  private FuseMount(
      ClusterFileStore files,
      String prefix,
      Path directory,
      Options options,
      Consumer<String> warnings)
      throws IOException {
    var self = Path.of("/proc/self");
    var replies =
        new FuseReplyEncoder(
            (int) Files.getAttribute(self, "unix:uid"), (int) Files.getAttribute(self, "unix:gid"));
    var processes = new ProcfsInspector(helpers);
    this.files = files;
    this.directory = directory;
    session =
        new FuseRequestHandler(
            files,
            prefix,
            replies,
            processes,
            helpers,
            InstantSource.system(),
            options.capacity(),
            warnings);
    pending = new PendingRequestTracker(session, processes, this::send);
    session.loadRoot();
    files.waitThroughOutages(warnings);
    device =
        FuseDevice.mount(
            directory,
            OPTIONS
                + (options.readOnly() ? ",ro" : "")
                + (options.allowOther() ? ",allow_other" : ""));
  }

  /// Mounts the directory. Programs that access it block until [#serve] is called.
  ///
  /// @param prefix the path prefix to expose: empty, or ending with `/`
  /// @param warnings receives the reasons why system calls fail or wait, on any thread
  /// @throws StorageException if `directory` is not an empty directory, or FUSE is unavailable or
  ///   not permitted
  public static FuseMount open(
      ClusterFileStore files,
      String prefix,
      Path directory,
      Options options,
      Consumer<String> warnings)
      throws IOException {
    requireEmpty(directory);
    return new FuseMount(files, prefix, directory.toRealPath(), options, warnings);
  }

  /// Serves kernel requests until the directory is unmounted or [#stop] is called.
  public void serve() throws IOException {
    try (var arena = Arena.ofConfined();
        var timer = Executors.newSingleThreadScheduledExecutor(named("fuse-timer-"))) {
      var _ =
          timer.scheduleWithFixedDelay(
              pending::releaseKilledCallers,
              KILL_CHECK_MILLIS,
              KILL_CHECK_MILLIS,
              TimeUnit.MILLISECONDS);
      var buffer = arena.allocate(REQUEST_BYTES);
      for (int count; (count = device.read(buffer)) > 0; ) {
        var request = FuseRequest.parse(buffer.asSlice(0, count).toArray(ValueLayout.JAVA_BYTE));
        requests.execute(() -> pending.process(request));
      }
    }
    synchronized (this) {
      unmounted = !stopped;
    }
  }

  /// Makes [#serve] return.
  public synchronized void stop() {
    if (!stopped) {
      stopped = true;
      try {
        device.wake();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /// Completes pending requests, discards files that are still being written, and unmounts even if
  /// the directory is in use. Requests that wait for the cluster fail.
  @Override
  public void close() throws IOException {
    stop();
    files.stopWaiting();
    requests.close();
    session.discardUncommitted();
    device.close();
    helpers.close();
    if (!unmounted) {
      unmount();
    }
  }

  private static void requireEmpty(Path directory) throws IOException {
    try (var entries = Files.newDirectoryStream(directory)) {
      if (entries.iterator().hasNext()) {
        throw new StorageException.InvalidArgument(
            directory + " is not empty; use an empty directory as the mount point");
      }
    } catch (NoSuchFileException | NotDirectoryException _) {
      throw new StorageException.NotFound(
          "directory %s does not exist; create it first".formatted(directory));
    } catch (AccessDeniedException _) {
      throw StorageException.Denied.forPath(directory);
    } catch (FileSystemException e) {
      throw new StorageException.Unavailable(
          "cannot read %s: %s; if it is a stale mount, remove it with 'fusermount3 -u'"
              .formatted(directory, e.getReason()),
          e);
    }
  }

  private void send(byte[] reply) {
    if (reply.length > 0) {
      try (var arena = Arena.ofConfined()) {
        device.write(arena.allocateFrom(ValueLayout.JAVA_BYTE, reply));
      } catch (IOException e) {
        LOG.log(System.Logger.Level.ERROR, "cannot send a FUSE reply to the kernel", e);
      }
    }
  }

  private void unmount() throws IOException {
    try {
      var command = HostCommand.of("fusermount3", "-u", "-z", "--", directory.toString());
      var result = LocalCommandRunner.direct().run(command);
      if (result.exitCode() != 0) {
        throw unmountFailed(result.stderr().strip());
      }
    } catch (HostCommandException e) {
      throw unmountFailed(String.valueOf(e.getMessage()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw unmountFailed("interrupted");
    }
  }

  private StorageException unmountFailed(String reason) {
    return new StorageException.Unavailable(
        "stopped serving %s but cannot unmount it: %s; try 'umount'".formatted(directory, reason));
  }

  private static ExecutorService threads(String name) {
    return Executors.newCachedThreadPool(named(name));
  }

  private static ThreadFactory named(String name) {
    return Thread.ofPlatform().daemon().name(name, 1).factory();
  }
}
