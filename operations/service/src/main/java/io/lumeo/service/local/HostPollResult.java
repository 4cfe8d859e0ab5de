package io.lumeo.service.local;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.PollResult;
import io.lumeo.block.StorageException;
import io.lumeo.common.process.TimeSource;
import io.lumeo.service.HostResults;
import io.lumeo.service.UserInteraction;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The result of polling a host once from a command.
///
/// @param failure the error; null if the host responded
public record HostPollResult(PollResult result, @Nullable StorageException failure) {
  /// How many hosts are polled in parallel: a poll mostly waits, but each `ssh` is a local process.
  private static final int PARALLELISM = 16;

  /// Polls each host once. The results are in the order of the hosts.
  public static List<HostPollResult> all(List<ManagedHost> hosts, TimeSource time) {
    try (var threads =
        Executors.newFixedThreadPool(PARALLELISM, Thread.ofPlatform().daemon().factory())) {
      var polls =
          hosts.stream()
              .map(host -> CompletableFuture.supplyAsync(() -> of(host, time), threads))
              .toList();
      return polls.stream().map(CompletableFuture::join).toList();
    }
  }

  private static HostPollResult of(ManagedHost host, TimeSource time) {
    var began = time.nanos();
    try {
      var inventory = host.system().inventory();
      var cost = Duration.ofNanos(Math.max(0, time.nanos() - began));
      return new HostPollResult(
          new PollResult.Success(host, time.instant(), inventory, List.of(), cost), null);
    } catch (StorageException failure) {
      var reason = String.valueOf(failure.getMessage());
      return new HostPollResult(
          new PollResult.Failure(host, time.instant(), reason, null), failure);
    }
  }

  /// Returns the result, or warns if the poll failed.
  ///
  /// @throws StorageException instead of the warning if this is the only host
  public Optional<PollResult.Success> resultOrWarn(
      String name, boolean isOnly, UserInteraction requester) throws StorageException {
    if (failure == null) {
      return Optional.of((PollResult.Success) result);
    }
    if (isOnly) {
      throw failure;
    }
    requester.warn("skipping system %s: %s".formatted(name, failure.getMessage()));
    return Optional.empty();
  }

  /// The rows that were collected from these polls, with their failures.
  public static <T> HostResults<T> results(List<T> rows, List<HostPollResult> polls) {
    var failures = polls.stream().flatMap(poll -> Stream.ofNullable(poll.failure)).toList();
    return new HostResults<>(rows, polls.size() - failures.size(), failures);
  }
}
