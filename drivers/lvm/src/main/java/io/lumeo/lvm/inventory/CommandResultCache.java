package io.lumeo.lvm.inventory;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.lvm.HostCommandRunner;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/// Caches command results that seldom change, for a few minutes: LVM's configuration and installed
/// programs. Each costs as much as a full report.
///
/// Call [#invalidate] before a decision that depends on them. Thread-safe.
public final class CommandResultCache {
  static final Duration TIME_TO_LIVE = Duration.ofMinutes(5);

  private final HostCommandRunner host;
  private final InstantSource clock;

  /// Replaced on invalidation, so that a command still in flight cannot store a stale result.
  private final AtomicReference<Map<String, Entry>> entries;

  private record Entry(Instant at, CommandResult result) {
    boolean isRecent(Instant now) {
      return !now.isBefore(at) && now.isBefore(at.plus(TIME_TO_LIVE));
    }
  }

  CommandResultCache(HostCommandRunner host, InstantSource clock) {
    this(host, clock, new AtomicReference<>(new ConcurrentHashMap<>()));
  }

  private CommandResultCache(
      HostCommandRunner host, InstantSource clock, AtomicReference<Map<String, Entry>> entries) {
    this.host = host;
    this.clock = clock;
    this.entries = entries;
  }

  /// Returns a view of this cache that runs misses through `other`.
  CommandResultCache withRunner(HostCommandRunner other) {
    return new CommandResultCache(other, clock, entries);
  }

  /// Whether the command has no unexpired result.
  boolean isMissing(HostCommand command) {
    var cached = entries.get().get(command.toString());
    return cached == null || !cached.isRecent(clock.instant());
  }

  /// The cached or fresh result, whatever its exit status. Only successes are cached.
  public CommandResult run(HostCommand command) throws StorageException {
    return run(command, CommandResult::succeeded);
  }

  /// Returns the cached or fresh result, caching only results that match the predicate.
  public CommandResult run(HostCommand command, Predicate<CommandResult> cacheable)
      throws StorageException {
    var current = entries.get();
    var now = clock.instant();
    var cached = current.get(command.toString());
    if (cached != null && cached.isRecent(now)) {
      return cached.result();
    }
    var result = host.run(command);
    if (cacheable.test(result)) {
      current.put(command.toString(), new Entry(now, result));
    }
    return result;
  }

  /// Empties the cache.
  void invalidate() {
    entries.set(new ConcurrentHashMap<>());
  }

  HostCommandRunner host() {
    return host;
  }
}
