package io.lumeo.cli.operations;

import io.lumeo.agent.HostSetup;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.RetentionRun;
import io.lumeo.agent.runs.RunReport;
import io.lumeo.block.StorageException;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.operations.LocatedSystem.Configured;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.local.LocalOperations;
import io.lumeo.storage.Address;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `lumeo snapshot prune`: deletes now what policies no longer keep.
@Command(
    name = "prune",
    footer = {
      "",
      "It is what the agent does by itself each hour, and 'lumeo retention explain' says why. What a"
          + " policy has left that the configuration no longer has is deleted only when it is named."
    })
final class SnapshotPrune implements Callable<Integer> {
  private final OperationsSession session;

  @Mixin private RunOptions options = new RunOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "[SYSTEM:][POLICY]",
      description = "Only on this system, only what this policy has made (default: all).")
  private Address address = new Address("", "");

  private @Nullable String policy;

  @Option(
      names = {"-y", "--yes"},
      description = "Do it without asking.")
  private boolean yes;

  /// Whether a policy that is gone has left anything on any host.
  private boolean found;

  SnapshotPrune(OperationsSession session) {
    this.session = session;
  }

  @Override
  public Integer call() throws StorageFailure, IOException, InterruptedException {
    policy = address.path().isEmpty() ? null : address.path();
    var located = located();
    var covering =
        located.isPresent()
            ? located.get().configuration()
            : Optional.of(session.configuration(options));
    var configuration =
        covering.orElseGet(() -> Configuration.standard(session.environment().usualState()));
    var known = configuration.policyIds();
    if (policy == null && known.isEmpty()) {
      throw new StorageException.NotFound(
          "there are no policies; make one with 'lumeo policy add'");
    }
    if (!options.dryRun) {
      session
          .console()
          .requireConsent(
              yes,
              policy == null
                  ? "what policies no longer keep goes to the trash"
                  : "what policy %s no longer keeps goes to the trash".formatted(policy));
    }
    try (var place = LocalOperations.open(session.environment(), covering, options.dryRun)) {
      OperationsSession.PerHost work = host -> prune(place, host, configuration, known);
      int exitCode =
          located.isPresent()
              ? session.print(options, work.with(located.get().setup()))
              : session.forEach(options, configuration, work);
      if (policy != null && !known.contains(policy) && !found) {
        throw new StorageException.NotFound(
            "the configuration has no policy '%s', and nothing was left by one".formatted(policy));
      }
      return exitCode;
    }
  }

  /// The one system that is meant; empty for all hosts of the configuration.
  private Optional<Configured> located() throws StorageFailure, IOException {
    if (address.system().isEmpty()
        && options.host().isEmpty()
        && (options.configuration() != null || Files.exists(session.file(options).path()))) {
      return Optional.empty();
    }
    return Optional.of(session.locate(new SystemOptions(options), address.system()).open());
  }

  private List<RunLine> prune(
      LocalOperations place, HostSetup host, Configuration configuration, Set<String> known)
      throws StorageFailure, IOException {
    var retention = new RetentionRun(place.on(host));
    if (policy != null && !known.contains(policy)) {
      return RunLine.of(host.name(), leftBehind(retention, host, policy, known));
    }
    var lines = new ArrayList<RunLine>();
    for (var settings : configuration.policiesOn(host.name())) {
      if (policy == null ? settings.enabled() : settings.id().equals(policy)) {
        lines.addAll(RunLine.of(host.name(), retention.run(ResolvedPolicy.of(settings))));
      }
    }
    return lines;
  }

  private RunReport leftBehind(
      RetentionRun retention, HostSetup host, String gone, Set<String> known)
      throws StorageFailure, IOException {
    var inventory = host.system().outline();
    var left = RetentionRun.leftBehind(inventory, known).getOrDefault(gone, List.of());
    found |= !left.isEmpty();
    return retention.runLeftBehind(inventory, left);
  }
}
