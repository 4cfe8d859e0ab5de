package io.lumeo.thin.volume;

import io.lumeo.block.FileDevice;
import io.lumeo.block.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// A cache of open external origins: the files and devices outside the pool that serve reads of
/// holes. Each is opened once, on first use.
///
/// An open on a dead mount never returns, so it runs on its own thread, and callers wait for it
/// without locks and for a limited time. All methods but [#check], [#await] and [#stopWaiting] need
/// the lock of the [VolumeRegistry].
final class ExternalOriginCache implements Closeable {
  private static final System.Logger LOG = System.getLogger(ExternalOriginCache.class.getName());

  /// Frees the connections of a client that keeps reconnecting.
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(30);

  private final Map<String, CompletableFuture<FileDevice>> opened = new HashMap<>();
  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();

  /// Fails if there is no such file or device, or it cannot be read.
  void check(String path) throws IOException {
    var opening = openInBackground(pathOf(path));
    try {
      await(path, opening);
    } finally {
      release(opening);
    }
  }

  private static Path pathOf(String text) throws StorageException {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new StorageException.InvalidArgument(
          "invalid path '%s': %s".formatted(VolumeValidator.printable(text), e.getReason()));
    }
  }

  /// Starts to open an origin, unless it is open or being opened.
  ///
  /// @param foreignOwner the other user who can write the catalog, if there is one: that user could
  ///   name any file there, and have it copied into the pool with the caller's rights
  CompletableFuture<FileDevice> open(String path, Optional<String> foreignOwner)
      throws IOException {
    if (foreignOwner.isPresent()) {
      throw new StorageException.Denied(
          "cannot open external origin %s: the pool belongs to user %s; run this as that user"
              .formatted(VolumeValidator.printable(path), foreignOwner.get()));
    }
    var known = opened.get(path);
    if (known != null && !known.isCompletedExceptionally()) {
      return known;
    }
    var opening = openInBackground(pathOf(path));
    opened.put(path, opening);
    return opening;
  }

  private static CompletableFuture<FileDevice> openInBackground(Path path) {
    var opening = new CompletableFuture<FileDevice>();
    Thread.ofPlatform().daemon().name("lumeo-origin-open").start(() -> complete(opening, path));
    return opening;
  }

  private static void complete(CompletableFuture<FileDevice> opening, Path path) {
    try {
      var device = FileDevice.open(path, FileDevice.AccessMode.READ_ONLY);
      if (!opening.complete(device)) {
        device.close();
      }
    } catch (IOException | RuntimeException | Error e) {
      if (!opening.completeExceptionally(e)) {
        LOG.log(System.Logger.Level.DEBUG, "abandoned open of an external origin failed", e);
      }
    }
  }

  /// Waits until an origin is open, or no volume needs it any more. Call without locks.
  ///
  /// @throws StorageException.Busy if it does not respond, or the pool is stopping
  void await(String path, CompletableFuture<FileDevice> opening) throws IOException {
    var _ =
        CompletableFuture.anyOf(opening, stopped)
            .completeOnTimeout(false, OPEN_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .exceptionally(_ -> false) // thrown below
            .join();
    if (!opening.isDone()) {
      throw new StorageException.Busy(
          "cannot open external origin %s: %s"
              .formatted(
                  VolumeValidator.printable(path),
                  stopped.isDone()
                      ? "the pool is closing; retry when it is open again"
                      : "it does not respond; check its disk or mount, then retry"));
    }
    if (opening.state() == Future.State.FAILED) {
      var failure = opening.exceptionNow();
      throw failure instanceof IOException io
          ? io
          : new IOException(
              "cannot open external origin %s: %s"
                  .formatted(VolumeValidator.printable(path), failure),
              failure);
    }
  }

  /// Ends all waits, now and later.
  void stopWaiting() {
    stopped.complete(true);
  }

  /// Closes an origin, or leaves that to the thread that is still opening it.
  private static void release(CompletableFuture<FileDevice> opening) throws IOException {
    opening.cancel(false);
    if (opening.state() == Future.State.SUCCESS) {
      opening.resultNow().close();
    }
  }

  void close(String path) throws IOException {
    var opening = opened.remove(path);
    if (opening != null) {
      release(opening);
    }
  }

  @Override
  public void close() throws IOException {
    for (var opening : opened.values()) {
      release(opening);
    }
    opened.clear();
  }
}
