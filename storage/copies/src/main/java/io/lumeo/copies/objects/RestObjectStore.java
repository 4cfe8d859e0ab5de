package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.copies.objects.RestServerClient.Reply;
import io.lumeo.storage.content.JobMemory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// An [ObjectStore] on a server of restic's REST protocol, such as `rest-server` or `rclone serve
/// restic`. See "REST Backend" in restic's references.
///
/// The protocol has no modification times, and only restic's own directories. Objects with other
/// keys are kept on this machine, beside its caches.
final class RestObjectStore implements ObjectStore {
  private static final Set<String> TYPES =
      Set.of("config", "data", "index", "keys", "locks", "snapshots");
  private static final Set<Integer> TRANSIENT_STATUSES = Set.of(408, 429, 500, 502, 503, 504);
  private static final byte[] NO_BODY = {};
  private static final int MAX_LISTING_BYTES = 1 << 30;
  private static final int MAX_ERROR_BYTES = 64 << 10;

  private final String name;
  private final RestServerClient client;
  private final RateLimiter limiter;
  private final OutageWaiter outages;
  private final CacheDirectory cacheDirectory;
  private final CacheDirectory localObjects;

  RestObjectStore(
      RestServerUrl url,
      Function<String, Optional<String>> environment,
      RateLimiter limiter,
      OutageWaiter outages)
      throws StorageException.InvalidArgument {
    this.name = url.toString();
    this.client = new RestServerClient(url, environment, limiter);
    this.limiter = limiter;
    this.outages = outages;
    this.cacheDirectory = CacheDirectory.of(environment);
    this.localObjects = CacheDirectory.of(environment, "rest-repositories");
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public int parallelUploads() {
    return limiter.parallelUploads();
  }

  @Override
  public void put(String key, byte[] content) throws StorageException {
    if (isLocal(key)) {
      localStore()
          .orElseThrow(() ->
              new StorageException.Denied(
                  "cannot record %s of %s on this machine; set LUMEO_CACHE_DIR to a writable directory"
                      .formatted(key, name)))
          .put(key, content);
      return;
    }
    if (key.startsWith("keys/")) { // the first file of a repository
      require(send("POST", "?create=true", NO_BODY), "create", "");
    }
    var reply = send("POST", pathOf(key), content);
    // A server may refuse to replace a file. The response to an earlier attempt may have been lost.
    if (reply.status() != 403
        || getRange(key, 0, content.length + 1)
            .filter(it -> Arrays.equals(it, content))
            .isEmpty()) {
      require(reply, "write", key);
    }
  }

  @Override
  public Optional<byte[]> get(String key, int maxBytes) throws StorageException {
    if (isLocal(key)) {
      var store = localStore();
      return store.isEmpty() ? Optional.empty() : store.get().get(key, maxBytes);
    }
    var reply = send("GET", pathOf(key), null, NO_BODY, maxBytes);
    if (reply.status() == 404) {
      return Optional.empty();
    }
    if (require(reply, "read", key).length > maxBytes) {
      throw new StorageException.Damaged(
          "%s/%s is larger than the file that was written; check who else writes there"
              .formatted(name, key));
    }
    return Optional.of(reply.body());
  }

  @Override
  public Optional<byte[]> getRange(String key, long offset, int lengthBytes)
      throws StorageException {
    if (isLocal(key)) {
      var store = localStore();
      return store.isEmpty() ? Optional.empty() : store.get().getRange(key, offset, lengthBytes);
    }
    JobMemory.require(lengthBytes, name + "/" + key);
    var range = "bytes=%d-%d".formatted(offset, offset + lengthBytes - 1);
    var reply = send("GET", pathOf(key), range, NO_BODY, lengthBytes);
    if (reply.status() == 404 || reply.status() == 416) {
      return Optional.of(new byte[0]).filter(_ -> reply.status() == 416);
    }
    var body = require(reply, "read", key);
    if (reply.status() != 206 && offset > 0 && body.length > 0) {
      throw new StorageException.Unsupported(
          "%s ignores requests for a range; check its proxy".formatted(name));
    }
    return Optional.of(body.length > lengthBytes ? Arrays.copyOf(body, lengthBytes) : body);
  }

  @Override
  public List<ObjectSummary> list(String directory) throws StorageException {
    if (isLocal(directory)) {
      var store = localStore();
      return store.isEmpty() ? List.of() : store.get().list(directory);
    }
    var reply = send("GET", directory, null, NO_BODY, MAX_LISTING_BYTES);
    // rclone lists a missing directory as empty, and reports some of its errors as 404.
    if (reply.status() == 404 && !reply.server().startsWith("rclone/")) {
      return List.of();
    }
    JobMemory.require(4L * reply.body().length, "the listing of " + name);
    try {
      return summaries(directory, Json.read(require(reply, "list", directory)));
    } catch (InvalidJsonException _) {
      throw notARestServer();
    }
  }

  @Override
  public void delete(String key) throws StorageException {
    if (isLocal(key)) {
      var store = localStore();
      if (store.isPresent()) {
        store.get().delete(key);
      }
      return;
    }
    var reply = send("DELETE", pathOf(key), NO_BODY);
    if (reply.status() != 404) {
      require(reply, "delete", key);
    }
  }

  /// Such a server refuses even to delete a file that cannot exist.
  @Override
  public boolean isAppendOnly() throws StorageException {
    return send("DELETE", "snapshots/" + "0".repeat(64), NO_BODY).status() == 403;
  }

  @Override
  public CacheDirectory cacheDirectory() {
    return cacheDirectory;
  }

  @Override
  public void reportRetriesTo(ProgressMonitor progress) {
    outages.reportTo(progress);
  }

  @Override
  public void close() {
    client.close();
  }

  private Reply send(String method, String path, byte[] body) throws StorageException {
    return send(method, path, null, body, 0);
  }

  private Reply send(String method, String path, @Nullable String range, byte[] body, int maxBytes)
      throws StorageException {
    return outages.retry(
        "%s %s/%s".formatted(method, name, path),
        () -> {
          var reply = client.send(method, path, range, body, Math.max(maxBytes, MAX_ERROR_BYTES));
          if (TRANSIENT_STATUSES.contains(reply.status())) {
            throw new IOException("the server responds with status " + reply.status());
          }
          return reply;
        });
  }

  /// Returns the body of a successful response. That of an error is not shown: a proxy's may repeat
  /// the request's headers.
  private byte[] require(Reply reply, String verb, String key) throws StorageException {
    var failure = "cannot %s %s/%s: ".formatted(verb, name, key);
    return switch (reply.status()) {
      case 200, 201, 204, 206 -> reply.body();
      case 401 ->
          throw new StorageException.Denied(
              failure
                  + "the server rejects the credentials; check RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD, or those of the address or the configuration");
      case 403 ->
          throw new StorageException.Denied(
              failure + "the server forbids it; check its user and whether it is append-only");
      case 413, 507 ->
          throw new StorageException.OutOfSpace(
              failure
                  + "the server is full, or limits the size; free some space, or raise its limit");
      default ->
          throw new StorageException.CommandFailed(
              "%sthe server responds with status %d; check the address and the server's log"
                  .formatted(failure, reply.status()));
    };
  }

  private List<ObjectSummary> summaries(String directory, @Nullable Object listing)
      throws StorageException {
    if (listing == null) {
      return List.of(); // how Go encodes an empty list
    }
    if (!(listing instanceof List<?> entries)) {
      throw notARestServer();
    }
    var objects = new ArrayList<ObjectSummary>();
    for (var entry : entries) {
      if (!(Json.at(entry, "name") instanceof String file
          && Json.at(entry, "size") instanceof Number size)) {
        throw notARestServer();
      }
      var shard = directory.equals("data/") && file.length() > 2 ? file.substring(0, 2) + "/" : "";
      objects.add(
          new ObjectSummary(directory + shard + file, size.longValue(), ObjectSummary.NO_TIME));
    }
    return objects;
  }

  private StorageException notARestServer() {
    return new StorageException.Unsupported(
        "%s does not speak version 2 of restic's REST protocol; check the address".formatted(name));
  }

  private Optional<ObjectStore> localStore() {
    return localObjects
        .create()
        .map(directory ->
            new DirectoryObjectStore(
                directory.resolve(Sha256.hex(name)), RateLimiter.unlimited(), CacheDirectory.NONE));
  }

  private static boolean isLocal(String key) {
    return !TYPES.contains(key.split("/", 2)[0]);
  }

  /// The server itself spreads the packs over subdirectories.
  private static String pathOf(String key) {
    return key.replaceFirst("^data/../", "data/");
  }
}
