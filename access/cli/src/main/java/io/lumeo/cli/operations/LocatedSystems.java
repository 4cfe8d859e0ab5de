package io.lumeo.cli.operations;

import io.lumeo.agent.AdmissionCheck;
import io.lumeo.agent.Agent;
import io.lumeo.agent.Author;
import io.lumeo.agent.ChangeService;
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

record LocatedSystems(ProcessEnvironment environment) implements StorageSystems {
  @Override
  public Target locate(SystemOptions options, String system) throws StorageFailure, IOException {
    return new Found(environment, new SystemLocator(environment, options).locate(system));
  }

  @Override
  public List<Target> all(SystemOptions options, Consumer<String> warnings)
      throws StorageFailure, IOException {
    return new SystemLocator(environment, options)
        .all(warnings).stream().<Target>map(one -> new Found(environment, one)).toList();
  }

  private record Found(ProcessEnvironment environment, LocatedSystem located) implements Target {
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
      var changes = new ChangeService(environment.time());
      AdmissionCheck gate = (_, _) -> new AdmissionCheck.Open();
      if (configured.configuration().isPresent()) {
        var configuration = configured.configuration().get();
        // Volumes made by hand name the installation, like those that policies make.
        var installation = new ConfiguredHosts(environment).installation(configuration);
        host = installation.isPresent() ? installation.get().own(host) : host;
        changes = changes.recordedIn(new AuditRecord(environment, configuration));
        gate = (system, change) -> Measurements.judge(environment, configuration, system, change);
      }
      return new Writable(
          host.system(),
          changes.guardedBy(MountGuard.of(host.settings().location().directory(), gate)),
          Author.byHand(environment.actor(), environment.author(), "local"));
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

  private record AuditRecord(ProcessEnvironment environment, Configuration configuration)
      implements ChangeService.LedgerSource {
    @Override
    public ChangeService.OpenLedger open() throws IOException {
      return LocalOperations.open(environment, configuration, false);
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
