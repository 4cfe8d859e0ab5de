package io.lumeo.pools;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.thin.volume.PoolFiles;
import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/// A starting server's request for a pool that a command has open. It is a lock on an empty file
/// beside the catalog, so it ends with the server and reaches other containers. It only asks: the
/// pool's own lock still keeps the two apart.
public final class PoolHandoverRequest implements Closeable {
  private static final System.Logger LOG = System.getLogger(PoolHandoverRequest.class.getName());

  private final PoolFiles files;
  private @Nullable FileChannel lock;

  PoolHandoverRequest(PoolFiles files) {
    this.files = files;
  }

  /// Returns whether a server is waiting for the pool.
  public static synchronized boolean isPending(PoolFiles files) {
    try (var directory = TrustedDirectory.openParentOf(files.catalog());
        var file = directory.openFile(name(files), StandardOpenOption.READ)) {
      return file.tryLock(0, Long.MAX_VALUE, true) == null;
    } catch (OverlappingFileLockException _) {
      return true; // the server is in this process
    } catch (IOException _) {
      return false; // there is no such file, or it is not to be trusted
    }
  }

  /// Makes the request unless it is made. If that fails, the server can still wait.
  void post() {
    if (lock != null) {
      return;
    }
    try (var directory = TrustedDirectory.openParentOf(files.catalog())) {
      lock = directory.create(name(files), TrustedDirectory.PRIVATE);
      // The JVM refuses a lock that overlaps one of its own probes.
      synchronized (PoolHandoverRequest.class) {
        var _ = lock.lock();
      }
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "cannot ask for the pool", e);
    }
  }

  /// Withdraws the request.
  @Override
  public void close() {
    if (lock == null) {
      return;
    }
    try (var _ = lock;
        var directory = TrustedDirectory.openParentOf(files.catalog())) {
      directory.delete(name(files));
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "cannot delete the request, which means nothing without its lock", e);
    }
  }

  private static String name(PoolFiles files) {
    return files.catalog().getFileName() + ".wanted";
  }
}
