package io.lumeo.cli.operations;

import io.lumeo.agent.Agent;
import io.lumeo.agent.Author;
import io.lumeo.agent.ChangeService;
import io.lumeo.agent.Gate;
import io.lumeo.agent.SpaceCounts;
import io.lumeo.block.StorageException;
import io.lumeo.cli.PoolLocation;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.pools.MountGuard;
import io.lumeo.cli.storage.StorageSystems;
import io.lumeo.configuration.Configuration;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Gives the storage commands the systems that a [SystemLocator] finds. Where a configuration
/// covers a system, changes made by hand obey its limits and go into its audit record.

record LocatedSystems(ProcessEnvironment surroundings) implements StorageSystems {
  @Override
  public Target locate(SystemOptions options, String system) throws StorageFailure, IOException {
    return new Found(surroundings, new SystemLocator(surroundings, options).locate(system));
  }

  @Override
  public List<Target> all(SystemOptions options, Consumer<String> warnings)
      throws StorageFailure, IOException {
    return new SystemLocator(surroundings, options)
        .all(warnings).stream().<Target>map(one -> new Found(surroundings, one)).toList();
  }

  private record Found(ProcessEnvironment surroundings, LocatedSystem located) implements Target {
    @Override
    public String prefix() {
      return located.prefix();
    }

    @Override
    public StorageSystem reader() {
      return located.reader();
    }

    @Override
    public Writable writable() throws StorageFailure, IOException {
      var configured = located.configured();
      var host = configured.setup();
      var changes = new ChangeService(surroundings.time());
      Gate gate = (_, _) -> new Gate.Open();
      if (configured.configuration().isPresent()) {
        var configuration = configured.configuration().get();
        // What is made by hand names the installation, as what its policies make does.
        var installation = new ConfiguredHosts(surroundings).installation(configuration);
        host = installation.isPresent() ? installation.get().own(host) : host;
        changes = changes.recordedIn(new AuditRecord(surroundings, configuration));
        gate = (system, change) -> Measurements.judge(surroundings, configuration, system, change);
      }
      var folder = host.settings().location().directory();
      return new Writable(
          host.system(),
          changes.guardedBy(folder.isPresent() ? new MountGuard(folder.get(), gate) : gate),
          Author.byHand(surroundings.actor(), surroundings.author(), "local"));
    }

    @Override
    public SpaceCounts counts(String pool) {
      return SpaceCounts.read(located.state(), pool);
    }

    @Override
    public void keep(String pool, SpaceCounts counts) throws IOException {
      var state = located.state().toAbsolutePath();
      var folder = state.getParent();
      if (folder != null
          && PoolLocation.holdsPool(folder)
          && PoolConfiguration.ownState(folder).isEmpty()) {
        throw new StorageException.Denied("%s is another user's or read-only".formatted(folder));
      }
      counts.write(state, pool);
    }
  }

  private record AuditRecord(ProcessEnvironment surroundings, Configuration configuration)
      implements ChangeService.LedgerSource {
    @Override
    public ChangeService.OpenLedger open() throws IOException {
      return LocalOperations.open(surroundings, configuration, false);
    }

    @Override
    public boolean skips(StorageSystem system) {
      return system.recordsChanges();
    }

    @Override
    public Optional<String> shortage() {
      return Agent.reserveOf(configuration).shortage();
    }
  }
}
