package io.lumeo.pools;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.InventoryScope;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.PoolProgressMonitor;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VolumeLineageTest {
  private static final long MIB = 1 << 20;

  @TempDir Path directory;

  private ThinVolumeManager volumes;

  @BeforeEach
  void makeAPool() throws IOException {
    var format = new ThinVolumeManager.FormatOptions(64 << 10, 64 * MIB, 0, PoolOptions.DEFAULT);
    volumes = ThinVolumeManager.create(PoolFiles.in(directory), format);
  }

  @AfterEach
  void close() throws IOException {
    volumes.close();
  }

  private void volume(String name) throws IOException {
    volumes.createVolume(name, MIB, Set.of(), null, null);
  }

  private void snapshot(String origin, String name) throws IOException {
    volumes.createSnapshot(name, origin, Set.of());
  }

  private void copy(String origin, String name) throws IOException {
    volumes.createClone(name, origin, Set.of());
  }

  private void assertRelated(String volume, String snapshot) throws IOException {
    assertThat(mayMeet(volume, snapshot)).isTrue();
  }

  private void assertStrange(String volume, String snapshot) throws IOException {
    assertThat(mayMeet(volume, snapshot)).isFalse();
  }

  private boolean mayMeet(String volume, String snapshot) throws IOException {
    var state =
        PoolState.read(
            new PoolHandle(volumes, NbdExportController.NONE),
            InventoryScope.ALL,
            FaultInjectingPool.NOW);
    return VolumeLineage.of(state, volumes.get(volume))
        .mayShareAncestor(VolumeLineage.of(state, volumes.get(snapshot)));
  }

  @Test
  void aSnapshotIsOfTheLineageOfItsVolumeAtAnyDepth() throws Exception {
    volume("v");
    snapshot("v", "s");
    snapshot("s", "deep");
    copy("s", "c");
    snapshot("c", "ofClone");
    volume("other");

    assertRelated("v", "s");
    assertRelated("v", "deep");
    assertRelated("v", "ofClone");
    assertRelated("c", "s");
    assertRelated("c", "deep");
    assertStrange("other", "s");
  }

  @Test
  void anAncestorThatIsGoneStillJoins() throws Exception {
    volume("v");
    snapshot("v", "s");
    copy("v", "c");
    volumes.delete("v", PoolProgressMonitor.NONE);

    assertRelated("c", "s");
  }

  @Test
  void volumeThatReusesAnOriginNameIsUnrelated() throws Exception {
    volume("v");
    snapshot("v", "s");
    volumes.delete("v", PoolProgressMonitor.NONE);
    volume("v");

    assertStrange("v", "s");
  }

  @Test
  void aNewNameChangesNothing() throws Exception {
    volume("v");
    snapshot("v", "s");
    volumes.rename("v", "renamed");

    assertRelated("renamed", "s");
  }

  /// As the kernel makes one: nothing but the number is known.
  private void outside(int id) throws IOException {
    volumes.message("create_thin " + id);
  }

  @Test
  void externalDevicesAndTheirDescendantsMayBeRelatedToAnything() throws Exception {
    volume("v");
    snapshot("v", "s");
    volume("other");
    outside(77);
    snapshot("thin-77", "ofOutside");

    assertRelated("v", "thin-77");
    assertRelated("v", "ofOutside");
    assertRelated("thin-77", "s");
    assertStrange("other", "s");
  }
}
