package io.lumeo.cli;

import io.lumeo.block.StorageException;
import io.lumeo.rest.client.ServedFrom;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Finds the directory from which a pool is served, when it is named by its files and is in use.
public final class ServedElsewhere {
  private ServedElsewhere() {}

  /// Work that needs exclusive use of a pool.
  @FunctionalInterface
  public interface Work<T> {
    T run() throws IOException;
  }

  /// Does it.
  ///
  /// @throws StorageException.Busy if another has the pool; naming the directory if a server has
  public static <T> T orSaid(PoolLocation location, Work<T> work) throws IOException {
    try {
      return work.run();
    } catch (StorageException.Busy e) {
      var directory = location.isDirectory() ? Optional.<Path>empty() : directory(location, e);
      if (directory.isEmpty()) {
        throw e;
      }
      throw new StorageException.Busy(
          "the pool in %s is served from %s; name it with --dir %s in place of its files"
              .formatted(location, directory.get(), directory.get()));
    }
  }

  /// If improving the error fails, the original one stands.
  private static Optional<Path> directory(PoolLocation location, StorageException.Busy answer)
      throws StorageException.Busy {
    try {
      return ServedFrom.find(location.files());
    } catch (StorageException.Busy better) {
      throw better; // a server has it that cannot be reached
    } catch (IOException e) {
      answer.addSuppressed(e);
      return Optional.empty();
    }
  }
}
