package io.lumeo.cli.operations;

import io.lumeo.agent.Agent;
import io.lumeo.agent.PendingChange;
import io.lumeo.audit.AuditEntry;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.cli.Console;
import io.lumeo.cli.pools.Chronicle;
import io.lumeo.configuration.Configuration;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Audits commands on an unserved pool. The record is that of the configuration in the pool's
/// folder, which `lumeo up` writes, or else of the default one.
///
/// @param console is told what could not be written
public record PoolChronicle(ProcessEnvironment environment, Console console) implements Chronicle {
  @Override
  public Chronicle.Ending begin(Path directory, String verb, List<String> targets)
      throws IOException {
    var configuration = PoolConfiguration.read(directory, null, environment);
    if (configuration.isEmpty()) {
      return _ -> {};
    }
    var intent = AuditEntry.of(environment.actor(), "local", verb, AuditResult.DONE, "");
    try {
      return begin(configuration.get(), intent.about(targets, ""));
    } catch (IOException | RuntimeException e) { // the database has those of its own
      var shortage = Agent.reserveOf(configuration.get()).shortage();
      var refusal = "nothing was done, as it could not be recorded: ";
      throw shortage.isPresent()
          ? new StorageException.OutOfSpace(refusal + shortage.get() + "; free some space there")
          : new IOException(refusal + e.getMessage(), e);
    }
  }

  private Chronicle.Ending begin(Configuration configuration, AuditEntry intent)
      throws IOException {
    var workplace = LocalOperations.open(environment, Optional.of(configuration), false);
    try {
      var pending = workplace.begin(intent);
      return doings -> end(workplace, pending, doings);
    } catch (IOException | RuntimeException e) {
      workplace.close();
      throw e;
    }
  }

  private void end(LocalOperations workplace, PendingChange pending, List<Doing> doings) {
    try (workplace) {
      var actor = environment.actor();
      pending.end(doings.stream().map(doing -> entry(actor, doing)).toList());
    } catch (IOException | RuntimeException e) {
      console.warn("the outcome is not in the record: " + e.getMessage());
    }
  }

  private static AuditEntry entry(String actor, Doing doing) {
    var failure = doing.failure();
    return AuditEntry.of(
            actor,
            "local",
            doing.verb(),
            failure == null ? AuditResult.DONE : AuditResult.FAILED,
            failure == null ? "" : failure)
        .about(Stream.of(doing.object(), doing.uuid()).filter(name -> !name.isEmpty()).toList(), "")
        .ran(List.of(), doing.took(), Optional.empty())
        .changed(
            new TreeMap<>(doing.difference().before()), new TreeMap<>(doing.difference().after()));
  }
}
