package io.lumeo.copies.objects;

import io.lumeo.block.StorageException;
import io.lumeo.copies.objects.ObjectStore.ObjectSummary;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// An object store in memory, with a clock that a test moves and a hook around each call.
public final class InMemoryObjectStore implements ObjectStore, InstantSource {
  private final Map<String, StoredObject> objects = new ConcurrentSkipListMap<>();
  private volatile Instant now = Instant.parse("2026-03-01T12:00:00Z");
  private volatile Hook hook = _ -> {};

  private volatile CacheDirectory cache = CacheDirectory.NONE;
  private volatile long capacityBytes = Long.MAX_VALUE;

  private record StoredObject(byte[] content, Instant at) {}

  /// Receives `put KEY` before the call takes effect, and `did put KEY` afterwards.
  public interface Hook {
    void at(String call) throws StorageException;
  }

  public void always(Hook wanted) {
    hook = wanted;
  }

  /// Runs an action at the first call with this prefix.
  public void once(String beginning, Hook wanted) {
    var done = new AtomicBoolean();
    hook =
        call -> {
          if (call.startsWith(beginning) && !done.getAndSet(true)) {
            wanted.at(call);
          }
        };
  }

  public void cacheIn(Path directory) {
    cache = new CacheDirectory(List.of(directory));
  }

  @Override
  public CacheDirectory cacheDirectory() {
    return cache;
  }

  /// Sets a quota, which is already exceeded if the amount is negative.
  public void leaveFree(long bytes) {
    capacityBytes = usedBytes() + bytes;
  }

  private long usedBytes() {
    return objects.values().stream().mapToLong(object -> object.content().length).sum();
  }

  public void advance(Duration time) {
    now = now.plus(time);
  }

  public List<String> keys(String prefix) {
    return objects.keySet().stream().filter(key -> key.startsWith(prefix)).toList();
  }

  /// A store with the same objects and time, and no hook.
  public InMemoryObjectStore copy() {
    var copy = new InMemoryObjectStore();
    copy.objects.putAll(objects);
    copy.now = now;
    copy.cache = cache;
    return copy;
  }

  @Override
  public Instant instant() {
    return now;
  }

  @Override
  public String name() {
    return "s3://memory";
  }

  @Override
  public void put(String key, byte[] content) throws StorageException {
    hook.at("put " + key);
    if (usedBytes() + content.length > capacityBytes) {
      throw new StorageException.OutOfSpace("the store is full");
    }
    objects.put(key, new StoredObject(content.clone(), now));
    hook.at("did put " + key);
  }

  @Override
  public Optional<byte[]> get(String key, int maxBytes) throws StorageException {
    hook.at("get " + key);
    var content = Optional.ofNullable(objects.get(key)).map(StoredObject::content);
    if (content.isPresent() && content.get().length > maxBytes) {
      throw new StorageException.Damaged(key + " is too large");
    }
    return content.map(byte[]::clone);
  }

  @Override
  public Optional<byte[]> getRange(String key, long offset, int lengthBytes)
      throws StorageException {
    hook.at("get " + key);
    return Optional.ofNullable(objects.get(key))
        .map(StoredObject::content)
        .map(all ->
            Arrays.copyOfRange(
                all,
                (int) Math.min(offset, all.length),
                (int) Math.min(offset + lengthBytes, all.length)));
  }

  @Override
  public List<ObjectSummary> list(String prefix) throws StorageException {
    hook.at("list " + prefix);
    return objects.entrySet().stream()
        .filter(one -> one.getKey().startsWith(prefix))
        .map(one ->
            new ObjectSummary(one.getKey(), one.getValue().content().length, one.getValue().at()))
        .toList();
  }

  @Override
  public void delete(String key) throws StorageException {
    hook.at("delete " + key);
    objects.remove(key);
    hook.at("did delete " + key);
  }
}
