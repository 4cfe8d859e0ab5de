package io.lumeo.cli.operations;

import static java.util.concurrent.CompletableFuture.supplyAsync;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.PollResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/// Polls each host of a configuration once, for a command.
record Looks(OperationsSession session) {

  /// How many hosts are polled in parallel: a poll mostly waits, but each `ssh` is a local process.
  private static final int AT_ONCE = 16;

  /// The polls of some hosts, in configuration order.
  ///
  /// @param failures why looks were missed, by the host's name
  record Survey(List<PollResult> looks, Map<String, StorageFailure> failures) {
    List<PollResult.Seen> seen() {
      return looks.stream()
          .filter(PollResult.Seen.class::isInstance)
          .map(PollResult.Seen.class::cast)
          .toList();
    }

    /// As of any command over several hosts.
    int exitCode() {
      return RunLine.exitCode(looks.stream().map(look -> line(look.host().name())).toList());
    }

    private RunLine line(String host) {
      var failure = failures.get(host);
      return failure == null ? RunLine.done(host, "", "") : RunLine.of(host, failure);
    }
  }

  /// Looks at the chosen hosts, and names on standard error those that do not answer.
  ///
  /// @throws StorageFailure if there is only one, and it does not
  Survey takeAndWarn(Configuration configuration, HostChoice options)
      throws StorageFailure, IOException {
    var survey = take(configuration, session.wantedHost(options, configuration), options.sudo);
    for (var missed : survey.failures().entrySet()) {
      if (survey.looks().size() == 1) {
        throw missed.getValue();
      }
      var reason = missed.getValue().getMessage();
      session.console().warn("host %s is left out: %s".formatted(missed.getKey(), reason));
    }
    return survey;
  }

  /// Polls each chosen host once. One that does not answer is a missed poll.
  Survey take(Configuration configuration, @Nullable String wanted, boolean sudo)
      throws StorageFailure, IOException {
    return take(
        session.setups(configuration, OperationsSession.hosts(configuration, wanted), sudo));
  }

  /// The same of hosts that are set up already.
  Survey take(List<HostSetup> hosts) {
    var failures = new ConcurrentSkipListMap<String, StorageFailure>();
    try (var threads = Executors.newFixedThreadPool(AT_ONCE, Thread.ofVirtual().factory())) {
      var looks =
          hosts.stream().map(host -> supplyAsync(() -> look(host, failures), threads)).toList();
      return new Survey(looks.stream().map(CompletableFuture::join).toList(), failures);
    }
  }

  private PollResult look(HostSetup host, Map<String, StorageFailure> failures) {
    var time = session.surroundings().time();
    var began = time.nanos();
    try {
      var inventory = host.system().inventory();
      var cost = Duration.ofNanos(Math.max(0, time.nanos() - began));
      return new PollResult.Seen(host, time.instant(), inventory, List.of(), cost);
    } catch (StorageFailure failure) {
      failures.put(host.name(), failure);
      return new PollResult.Missed(
          host, time.instant(), String.valueOf(failure.getMessage()), null);
    }
  }
}
