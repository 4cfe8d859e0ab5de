package io.lumeo.agent;

import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.settings.RepositorySettings;
import io.lumeo.copies.objects.ObjectStores;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Probes the files and directories that a configuration names, each as a supervised component. A
/// job may legitimately take hours, so only a probe tells within seconds that its mount is dead.
///
/// Not thread-safe.
final class DependencyProbes implements AutoCloseable {
  private final ComponentSupervisor supervisor;
  private final SecretReader secrets;
  private final Map<String, SupervisedComponent> probes = new HashMap<>();

  DependencyProbes(ComponentSupervisor supervisor, SecretReader secrets) {
    this.supervisor = supervisor;
    this.secrets = secrets;
  }

  /// Probes what `configuration` names, and nothing else.
  void update(Configuration configuration) {
    var wanted = actions(configuration);
    for (var name : List.copyOf(probes.keySet())) {
      if (!wanted.containsKey(name)) {
        Objects.requireNonNull(probes.remove(name)).close();
      }
    }
    wanted.forEach(
        (name, action) -> probes.computeIfAbsent(name, _ -> supervisor.supervise(name, action)));
  }

  @Override
  public void close() {
    probes.values().forEach(SupervisedComponent::close);
  }

  private Map<String, ComponentSupervisor.Action> actions(Configuration configuration) {
    var actions = new HashMap<String, ComponentSupervisor.Action>();
    for (var repository : configuration.allRepositories()) {
      if (!ObjectStores.isRemote(repository.address())) {
        actions.put(
            RepositorySettings.componentOf(repository.address()),
            () -> touch(Path.of(repository.address())));
      }
    }
    Stream.concat(
            configuration.hosts().stream()
                .flatMap(host -> host.location().mountDirectory().stream()),
            configuration.audit().anchor().map(Path::getParent).stream())
        .forEach(directory -> actions.put("directory " + directory, () -> touch(directory)));
    for (var source : RedactedSecretRegistry.sources(configuration).toList()) {
      if (source instanceof SecretSource.InFile(var file)) {
        actions.put("secret " + file, () -> secrets.read(source));
      }
    }
    return actions;
  }

  /// Blocks if the file system does. statfs(2) always reaches an NFS or FUSE server, and wakes no
  /// sleeping disk. Errors are left to the jobs, because a removable disk may be absent between
  /// backups.
  private static void touch(Path directory) {
    var _ = directory.toFile().getUsableSpace();
  }
}
