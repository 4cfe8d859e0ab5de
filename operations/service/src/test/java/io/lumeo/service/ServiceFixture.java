package io.lumeo.service;

import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.service.snapshot.SnapshotSpec;
import io.lumeo.service.volume.VolumeService;
import io.lumeo.service.volume.VolumeSpec;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageDriver;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.InMemoryStorageSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/// Calls services as a plug-in would, on two configured systems in memory, `a` and `b`. Each has
/// the thin pool `vg/thin`.
public abstract class ServiceFixture implements UserInteraction {
  protected static final long MIB = 1 << 20;
  private static final Map<Path, InMemoryStorageSystem> SYSTEMS = new ConcurrentHashMap<>();

  @TempDir protected Path directory;
  protected final List<String> confirmations = new ArrayList<>();
  protected boolean isDryRun;
  protected boolean declines;
  protected LocalServiceContext context;

  /// Registered in `META-INF/services`.
  public static final class MemoryDriver implements StorageDriver {
    @Override
    public String kind() {
      return "memory";
    }

    @Override
    public StorageSystem open(
        String name, Map<String, String> options, Path state, InstantSource clock) {
      return SYSTEMS.computeIfAbsent(
          state.resolve(name),
          _ ->
              new InMemoryStorageSystem(name, clock)
                  .group("vg", 4096 * MIB)
                  .thinPool("vg", "thin", 1024 * MIB, 64 * MIB));
    }
  }

  @BeforeEach
  protected void configure() throws IOException {
    var file = directory.resolve("lumeo.yaml");
    Files.writeString(
        file,
        """
        state: %1$s/state
        audit: {file: %1$s/audit.jsonl}
        hosts: [{name: a, kind: memory}, {name: b, kind: memory}]
        """
            .formatted(directory));
    var real = ProcessEnvironment.real();
    var environment =
        new ProcessEnvironment(
            _ -> Optional.empty(), file, directory, real.connections(), real.time(), real.random());
    context = new LocalServiceContext(environment, StorageSystemSelector.DEFAULT, this);
    create("db");
  }

  @Override
  public boolean dryRun() {
    return isDryRun;
  }

  @Override
  public boolean confirm(String loss) throws IOException {
    confirmations.add(loss);
    if (declines) {
      throw new ConfirmationDeclinedException();
    }
    return true;
  }

  /// A system that has been opened, to which a test can add pools.
  protected InMemoryStorageSystem memory(String name) {
    return SYSTEMS.get(directory.resolve("state").resolve(name));
  }

  protected static StorageAddress at(String path) {
    return new StorageAddress("a", path);
  }

  protected ChangeSetResult create(String name) throws IOException {
    return new VolumeService(context)
        .create(
            new VolumeSpec(
                at("vg/thin"), name, 64 * MIB, List.of(), null, null, PropertyValues.NONE));
  }

  protected void snapshot(String name) throws IOException {
    new SnapshotService(context)
        .create("a", List.of(new SnapshotSpec("db", name, null, true, true, List.of())));
  }

  protected VolumeNameResolver names(String system) throws IOException {
    return context.read(system, InventoryScope.ALL, (_, names) -> names);
  }
}
