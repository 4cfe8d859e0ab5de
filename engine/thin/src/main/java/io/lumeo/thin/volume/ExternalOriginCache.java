package io.lumeo.thin.volume;

import io.lumeo.block.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cache of open external origins: the files and devices outside the pool that serve reads of
/// holes. Each is opened once, on first use.
///
/// An open on a dead mount never returns, so it runs on its own thread, and callers wait for it
/// without locks, and only while it makes progress. All methods but [#fingerprint], [#verify],
/// [#await] and [#stopWaiting] need the lock of the [VolumeRegistry].
final class ExternalOriginCache implements Closeable {
  private static final System.Logger LOG = System.getLogger(ExternalOriginCache.class.getName());

  /// Frees the connections of a client that keeps reconnecting.
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(30);

  /// One path can stand for several origins: a replaced file stays open for its older volumes.
  private final List<Opening> opened = new ArrayList<>();

  private final Map<String, Opening> lastUsed = new HashMap<>();

  /// By path, the current or last look at a file, and the content that the one before it has found.
  private final Map<String, Look> looks = new HashMap<>();

  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();

  private final OriginChecksumStore checksums;

  ExternalOriginCache(OriginChecksumStore checksums) {
    this.checksums = checksums;
  }

  private record Look(Opening opening, @Nullable OriginFingerprint found) {}

  /// An origin that is open, or is being opened and verified.
  static final class Opening {
    private final String path;
    private final @Nullable String requiredDigest;
    private final CompletableFuture<ExternalOriginDevice> result = new CompletableFuture<>();
    private final AtomicLong chunksRead = new AtomicLong();

    private Opening(String path, @Nullable String requiredDigest) {
      this.path = path;
      this.requiredDigest = requiredDigest;
    }

    /// Returns the origin, or null if it is not open yet.
    @Nullable ExternalOriginDevice device() {
      return result.state() == Future.State.SUCCESS ? result.resultNow() : null;
    }

    private boolean serves(String otherPath, @Nullable String digest) {
      var device = device();
      return path.equals(otherPath)
          && (Objects.equals(digest, requiredDigest)
              || (device != null && device.fingerprint().digest().equals(digest)));
    }

    private boolean hasChanged() {
      var device = device();
      return device != null && device.hasChanged();
    }

    private @Nullable OriginFingerprint mismatched() {
      var device = device();
      return device == null ? null : device.mismatched();
    }

    /// Ends the hashing of an origin that nobody waits for.
    private void onChunkRead() {
      if (result.isCancelled()) {
        throw new CancellationException();
      }
      chunksRead.incrementAndGet();
    }
  }

  /// Returns the fingerprint of a new volume's origin, and stores its checksums. It reads the
  /// origin unless that is among `known`.
  OriginFingerprint fingerprint(String path, List<OriginFingerprint> known) throws IOException {
    return awaitFingerprint(openInBackground(path, null, known, checksums));
  }

  /// Checks that an origin has this content, and stores nothing.
  ///
  /// @throws StorageException.Damaged if it has other content
  void verify(String path, OriginFingerprint expected) throws IOException {
    var _ = awaitFingerprint(openInBackground(path, expected.digest(), List.of(expected), null));
  }

  private OriginFingerprint awaitFingerprint(Opening opening) throws IOException {
    try {
      await(opening.path, opening);
      return opening.result.resultNow().fingerprint();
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
  /// @param fingerprint the required content, or null to accept any
  /// @param foreignOwner the other user who can write the catalog, if there is one: that user could
  ///   name any file there, and have it copied into the pool with the caller's rights
  Opening open(String path, @Nullable OriginFingerprint fingerprint, Optional<String> foreignOwner)
      throws IOException {
    if (foreignOwner.isPresent()) {
      throw new StorageException.Denied(
          "cannot open external origin %s: the pool belongs to user %s; run this as that user"
              .formatted(VolumeValidator.printable(path), foreignOwner.get()));
    }
    var digest = fingerprint == null ? null : fingerprint.digest();
    opened.removeIf(it -> it.result.isCompletedExceptionally());
    // A changed file stays open for the devices that use it, and the path may have the original.
    for (var known : opened) {
      if (known.serves(path, digest) && !known.hasChanged() && !isRottenAndReplaced(known)) {
        lastUsed.put(path, known);
        return known;
      }
    }
    var opening =
        openInBackground(
            path, digest, fingerprint == null ? List.of() : List.of(fingerprint), checksums);
    opened.add(opening);
    lastUsed.put(path, opening);
    return opening;
  }

  private boolean isRottenAndReplaced(Opening opening) {
    var rotten = opening.mismatched();
    var look = looks.get(opening.path);
    var found = look == null ? null : look.found();
    return rotten != null && found != null && !found.equals(rotten);
  }

  /// Returns whether a read of the file with this fingerprint has failed its checksum.
  boolean isRotten(OriginFingerprint file) {
    return opened.stream().anyMatch(opening -> file.equals(opening.mismatched()));
  }

  /// Returns whether the last open of a path, or a read after it, has found other content.
  boolean hasFailedUse(String path) {
    var last = lastUsed.get(path);
    return last != null
        && (last.hasChanged()
            || (last.result.state() == Future.State.FAILED
                && last.result.exceptionNow() instanceof StorageException.Damaged));
  }

  /// Returns the content that a regular file had at the last completed look, if any, and starts the
  /// next look. That reads the file only if it has changed.
  ///
  /// @param known content that the file may have
  Optional<OriginFingerprint> look(String path, List<OriginFingerprint> known) throws IOException {
    var last = looks.get(path);
    var found = last == null ? null : last.found();
    if (last == null || last.opening().result.isDone()) {
      if (last != null) {
        var device = last.opening().device();
        found = device == null ? found : device.fingerprint();
      }
      var all = Stream.concat(known.stream(), Stream.ofNullable(found)).toList();
      var opening = openInBackground(path, null, all, null);
      var _ = opening.result.thenAccept(ExternalOriginCache::closeAfterLook);
      looks.put(path, new Look(opening, found));
    }
    return Optional.ofNullable(found);
  }

  /// An origin that no client uses must not keep its file system from being unmounted.
  private static void closeAfterLook(ExternalOriginDevice device) {
    try {
      device.close();
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot close an external origin that was only read", e);
    }
  }

  private static Opening openInBackground(
      String path,
      @Nullable String digest,
      List<OriginFingerprint> known,
      @Nullable OriginChecksumStore store)
      throws IOException {
    var file = pathOf(path);
    var opening = new Opening(path, digest);
    Thread.ofPlatform()
        .daemon()
        .name("lumeo-origin-open")
        .start(() -> complete(opening, file, known, store));
    return opening;
  }

  private static void complete(
      Opening opening,
      Path path,
      List<OriginFingerprint> known,
      @Nullable OriginChecksumStore store) {
    try {
      var device =
          ExternalOriginDevice.open(
              path, opening.requiredDigest, known, store, opening::onChunkRead);
      if (!opening.result.complete(device)) {
        device.close();
      }
    } catch (IOException | RuntimeException | Error e) {
      if (!opening.result.completeExceptionally(e)) {
        LOG.log(System.Logger.Level.DEBUG, "abandoned open of an external origin failed", e);
      }
    }
  }

  /// Waits until an origin is open, or no volume needs it any more. Call without locks.
  ///
  /// @throws StorageException.Busy if it does not respond, or the pool is stopping
  void await(String path, Opening opening) throws IOException {
    long chunksRead;
    do {
      chunksRead = opening.chunksRead.get();
      var _ =
          CompletableFuture.anyOf(opening.result, stopped)
              .completeOnTimeout(false, OPEN_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
              .exceptionally(_ -> false) // thrown below
              .join();
    } while (!opening.result.isDone()
        && !stopped.isDone()
        && opening.chunksRead.get() > chunksRead);
    if (!opening.result.isDone()) {
      throw new StorageException.Busy(
          "cannot open external origin %s: %s"
              .formatted(
                  VolumeValidator.printable(path),
                  stopped.isDone()
                      ? "the pool is closing; retry when it is open again"
                      : "it does not respond; check its disk or mount, then retry"));
    }
    if (opening.result.state() == Future.State.FAILED) {
      var failure = opening.result.exceptionNow();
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
  private static void release(Opening opening) throws IOException {
    opening.result.cancel(false);
    if (opening.result.state() == Future.State.SUCCESS) {
      opening.result.resultNow().close();
    }
  }

  void close(String path, @Nullable String digest) throws IOException {
    lastUsed.remove(path);
    var look = looks.remove(path);
    if (look != null) {
      release(look.opening());
    }
    for (var opening : List.copyOf(opened)) {
      if (opening.serves(path, digest)) {
        opened.remove(opening);
        release(opening);
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (var opening : opened) {
      release(opening);
    }
    opened.clear();
    for (var look : looks.values()) {
      release(look.opening());
    }
    looks.clear();
  }
}
