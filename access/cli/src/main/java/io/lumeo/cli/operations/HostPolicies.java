package io.lumeo.cli.operations;

import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.VolumeSelection;
import io.lumeo.cli.storage.StorageSystems;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.PolicySettings;
import io.lumeo.configuration.Selector;
import io.lumeo.storage.Address;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.Records;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import io.lumeo.storage.Words;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What a change made by hand means for the policies of one host. It reads and asks nothing, so it
/// cannot make that change fail.
///
/// @param host its configured name
/// @param configuration empty if none covers it
record HostPolicies(String host, Optional<Configuration> configuration)
    implements StorageSystems.Policies {
  @Override
  public List<String> onlyOf(List<Volume> volumes, Inventory inventory) {
    return policies()
        .filter(policy -> {
          var selected = policy.volumes(host, inventory);
          return !selected.isEmpty() && volumes.containsAll(selected);
        })
        .map(ResolvedPolicy::id)
        .toList();
  }

  @Override
  public List<String> renameWarnings(Volume volume, String newName, Inventory before) {
    var renamed = Records.with(volume, "name", newName);
    var after = before.withVolume(renamed);
    return policies()
        .filter(policy -> policy.losesByRename(host, before, volume, newName))
        .map(policy ->
            "warning: policy '%s' selects by name, and no longer takes snapshots of this volume; %s"
                .formatted(policy.id(), remedy(policy.settings(), volume, renamed, after)))
        .toList();
  }

  private Stream<ResolvedPolicy> policies() {
    return configuration.stream().flatMap(it -> it.policies().stream()).map(ResolvedPolicy::of);
  }

  private String remedy(PolicySettings policy, Volume old, Volume renamed, Inventory after) {
    var paths = new LinkedHashSet<String>();
    for (var selector : policy.volumes()) {
      var isOldName = path(selector).equals(after.nameOf(old)) && isPlain(selector);
      paths.add(isOldName ? after.nameOf(renamed) : path(selector));
    }
    paths.add(after.nameOf(renamed));
    if (!policy.volumes().stream().allMatch(this::isPlain)
        || !mends(paths, policy, renamed, after)) {
      return "correct its volumes in the configuration: " + command("show", policy, List.of());
    }
    return "to go on: " + command("set", policy, List.copyOf(paths));
  }

  /// `policy set` replaces all selectors, and an address has no tags and one host.
  private boolean isPlain(Selector selector) {
    return selector.tags().isEmpty() && selector.host().text().equals(host);
  }

  private static String path(Selector selector) {
    return selector.pool() + "/" + selector.name();
  }

  /// Whether `policy set` takes these paths, and the policy then selects the volume.
  private boolean mends(
      Iterable<String> paths, PolicySettings policy, Volume renamed, Inventory after) {
    var names = new NameResolver(after);
    var selectors = new ArrayList<Selector>();
    try {
      for (var path : paths) {
        selectors.add(PolicyEditor.selector(names, path));
      }
    } catch (StorageFailure _) {
      return false; // another of its volumes is gone, and only its owner knows whether for good
    }
    return VolumeSelection.selected(host, after, selectors, policy.except()).contains(renamed);
  }

  /// It names the file and the host, so that it runs in any folder.
  private String command(String verb, PolicySettings policy, List<String> paths) {
    var words = new ArrayList<>(List.of("lumeo", "policy", verb, policy.id()));
    paths.forEach(path -> words.addAll(List.of("--volume", new Address(host, path).toString())));
    configuration
        .flatMap(Configuration::file)
        .ifPresent(file -> words.addAll(List.of("--config", file.toString())));
    return words.stream().map(Words::quoted).collect(Collectors.joining(" "));
  }
}
