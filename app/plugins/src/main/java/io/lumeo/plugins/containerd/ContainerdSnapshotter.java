package io.lumeo.plugins.containerd;

import static io.lumeo.grpc.GrpcService.error;

import com.google.protobuf.Empty;
import io.grpc.Status.Code;
import io.lumeo.block.StorageException;
import io.lumeo.cli.ByteSize;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.grpc.GrpcService;
import io.lumeo.grpc.generated.Containerd;
import io.lumeo.plugins.containerd.LayerStore.Layer;
import io.lumeo.service.mount.AttachmentService;
import io.lumeo.service.volume.ProvisioningService;
import io.lumeo.service.volume.ProvisioningService.ProvisioningSpec;
import io.lumeo.storage.Volume;
import io.lumeo.storage.property.PropertyValues;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// A containerd snapshotter that stores each layer as a thin clone of its parent. Changes are
/// serialized.
///
/// A volume is created with this instance's tag before its layer is recorded, and its layer is
/// removed before it is deleted. A crash can therefore leave only tagged volumes without a layer,
/// and cleanup deletes those.
public final class ContainerdSnapshotter {
  private static final Logger LOG = System.getLogger(ContainerdSnapshotter.class.getName());

  /// Raises the size limit of one container. containerd passes on only labels with this prefix.
  private static final String SIZE_LABEL = "containerd.io/snapshot/lumeo.size";

  private static final String LABEL_PATH = "labels.";
  private static final int LAYERS_PER_RESPONSE = 100;

  private final AttachmentService attachments;
  private final ProvisioningService storage;
  private final LayerStore layers;
  private final Path root;
  private final BaseLayerSpec base;
  private final String ownerTag;

  /// The volume of a layer without a parent. Its clones inherit the size and the file system.
  ///
  /// @param pool empty for the only thin pool
  public record BaseLayerSpec(String pool, long sizeBytes, FileSystemType fileSystem) {}

  private ContainerdSnapshotter(AttachmentService attachments, Path root, BaseLayerSpec base)
      throws IOException {
    this.attachments = attachments;
    this.storage = new ProvisioningService(attachments.context());
    this.layers = LayerStore.open(root);
    this.root = root;
    this.base = base;
    this.ownerTag = "lumeo.snapshotter=" + layers.instance();
  }

  /// Opens the metadata in `root`, and deletes the volumes that a crash has left.
  ///
  /// @throws StorageException if the pool does not exist or cannot be read
  public static ContainerdSnapshotter open(
      AttachmentService attachments, Path root, BaseLayerSpec base) throws IOException {
    var snapshotter = new ContainerdSnapshotter(attachments, root, base);
    snapshotter.storage.pool(base.pool());
    snapshotter.cleanUp();
    return snapshotter;
  }

  /// The service that containerd calls as a proxy plug-in.
  public GrpcService service() {
    var prepare = Containerd.PrepareRequest.getDefaultInstance();
    var key = Containerd.KeyRequest.getDefaultInstance();
    return new GrpcService("containerd.services.snapshots.v1.Snapshots")
        .unary("Prepare", prepare, request -> prepare(request, Layer.Kind.ACTIVE))
        .unary("View", prepare, request -> prepare(request, Layer.Kind.VIEW))
        .unary("Mounts", key, request -> mounts(request.getKey()))
        .action("Commit", Containerd.CommitRequest.getDefaultInstance(), this::commit)
        .action("Remove", key, request -> remove(request.getKey()))
        .unary("Stat", key, request -> response(layer(request.getKey())))
        .unary("Update", Containerd.UpdateRequest.getDefaultInstance(), this::update)
        .streaming("List", Containerd.ListRequest.getDefaultInstance(), this::list)
        .unary("Usage", key, request -> usage(request.getKey()))
        .action("Cleanup", Empty.getDefaultInstance(), _ -> cleanUp());
  }

  private synchronized Containerd.MountsResponse prepare(
      Containerd.PrepareRequest request, Layer.Kind kind) throws IOException {
    requireUnused(request.getKey());
    var parent = request.getParent().isEmpty() ? null : layer(request.getParent());
    if (parent != null && parent.kind() != Layer.Kind.COMMITTED) {
      throw error(Code.INVALID_ARGUMENT, "parent %s is not committed".formatted(parent.key()));
    }
    var source = parent == null ? null : volume(parent);
    long sizeBytes = size(request.getLabelsMap(), source);
    var name = "layer-" + UUID.randomUUID();
    var volume =
        storage.create(
            new ProvisioningSpec(
                base.pool(),
                name,
                sizeBytes,
                source,
                List.of("containerd", ownerTag),
                PropertyValues.NONE,
                false,
                null));
    try {
      if (source != null && volume.sizeBytes() > source.sizeBytes()) {
        attachments.mount(volume, scratch(), null, List.of()); // which grows the file system
        attachments.unmount(scratch());
      }
      var mounts = mounts(volume, kind, source == null ? base.fileSystem() : null);
      var now = attachments.context().now();
      layers.put(
          new Layer(
              request.getKey(),
              volume.uuid(),
              request.getParent(),
              kind,
              now,
              now,
              request.getLabelsMap()));
      return mounts;
    } catch (IOException e) {
      free(volume);
      throw e;
    }
  }

  private long size(Map<String, String> labels, @Nullable Volume source) {
    long minimum = source == null ? 0 : source.sizeBytes();
    var label = labels.get(SIZE_LABEL);
    try {
      long sizeBytes =
          label != null
              ? ByteSize.parse(label).bytes()
              : source == null ? base.sizeBytes() : minimum;
      if (sizeBytes < minimum) {
        throw error(
            Code.INVALID_ARGUMENT,
            "%s must be at least %s, the size of the image's file system"
                .formatted(SIZE_LABEL, HumanFormat.requiredBytes(minimum)));
      }
      return sizeBytes;
    } catch (IllegalArgumentException e) {
      throw error(
          Code.INVALID_ARGUMENT, "invalid label %s: %s".formatted(SIZE_LABEL, e.getMessage()));
    }
  }

  /// Attaches the volume again after a reboot.
  private synchronized Containerd.MountsResponse mounts(String key) throws IOException {
    var layer = layer(key);
    if (layer.kind() == Layer.Kind.COMMITTED) {
      throw error(
          Code.FAILED_PRECONDITION, "snapshot %s is committed; mount a view of it".formatted(key));
    }
    return mounts(volume(layer), layer.kind(), null);
  }

  private Containerd.MountsResponse mounts(
      Volume volume, Layer.Kind kind, @Nullable FileSystemType type) throws IOException {
    var fileSystem = attachments.attachFileSystem(volume, type);
    var mount =
        Containerd.Mount.newBuilder()
            .setType(fileSystem.type())
            .setSource(fileSystem.device().toString())
            .addAllOptions(fileSystem.options())
            .addOptions(kind == Layer.Kind.VIEW ? "ro" : "rw");
    return Containerd.MountsResponse.newBuilder().addMounts(mount).build();
  }

  /// Detaching fails while the layer is mounted, and unmounting has flushed it.
  private synchronized void commit(Containerd.CommitRequest request) throws IOException {
    var active = layer(request.getKey());
    requireUnused(request.getName());
    if (active.kind() != Layer.Kind.ACTIVE) {
      throw error(Code.FAILED_PRECONDITION, "snapshot %s is not active".formatted(active.key()));
    }
    attachments.detach(active.volume());
    var now = attachments.context().now();
    layers.put(
        new Layer(
            request.getName(),
            active.volume(),
            active.parent(),
            Layer.Kind.COMMITTED,
            now,
            now,
            request.getLabelsMap()));
  }

  /// Any error but `FAILED_PRECONDITION` would stop containerd's garbage collection, so the volume
  /// is left to the cleanup that follows it.
  private synchronized void remove(String key) throws IOException {
    var layer = layer(key);
    if (layers.all().stream().anyMatch(other -> other.parent().equals(key))) {
      throw error(
          Code.FAILED_PRECONDITION, "snapshot %s has children; remove them first".formatted(key));
    }
    layers.remove(layer);
  }

  private synchronized void cleanUp() throws IOException {
    var used = layers.all().stream().map(Layer::volume).collect(Collectors.toSet());
    for (var volume : storage.list()) {
      if (!volume.isSnapshot()
          && volume.tags().contains(ownerTag)
          && !used.contains(volume.uuid())) {
        free(volume);
      }
    }
  }

  private void free(Volume volume) {
    try {
      attachments.unmount(scratch());
      attachments.detach(volume.uuid());
      storage.delete(volume);
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "cannot delete {0} until the next cleanup: {1}",
          volume.name(),
          e.getMessage());
    }
  }

  private synchronized Containerd.InfoResponse update(Containerd.UpdateRequest request)
      throws IOException {
    var layer = layer(request.getInfo().getName());
    var given = request.getInfo().getLabelsMap();
    var paths = request.getUpdateMask().getPathsList();
    var labels =
        new TreeMap<>(paths.isEmpty() || paths.contains("labels") ? given : layer.labels());
    for (var path : paths) {
      if (path.startsWith(LABEL_PATH)) {
        labels.compute(path.substring(LABEL_PATH.length()), (name, _) -> given.get(name));
      } else if (!path.equals("labels")) {
        throw error(
            Code.INVALID_ARGUMENT, "field '%s' cannot be updated; only labels can".formatted(path));
      }
    }
    var updated =
        new Layer(
            layer.key(),
            layer.volume(),
            layer.parent(),
            layer.kind(),
            layer.createdAt(),
            attachments.context().now(),
            labels);
    layers.put(updated);
    return response(updated);
  }

  /// containerd filters its own copy of the metadata.
  private List<Containerd.ListResponse> list(Containerd.ListRequest request) {
    if (request.getFiltersCount() > 0) {
      throw error(
          Code.UNIMPLEMENTED, "filters are not supported; list snapshots through containerd");
    }
    return layers.all().stream()
        .map(ContainerdSnapshotter::describe)
        .gather(Gatherers.windowFixed(LAYERS_PER_RESPONSE))
        .map(page -> Containerd.ListResponse.newBuilder().addAllInfo(page).build())
        .toList();
  }

  /// The space that a layer maps beyond its parent's. Blocks that it has overwritten do not count.
  private Containerd.UsageResponse usage(String key) throws IOException {
    var layer = layer(key);
    var parent = layers.find(layer.parent()).map(Layer::volume).orElse("");
    long bytes = 0;
    for (var volume : storage.list()) {
      long used = volume.data() == null ? 0 : volume.data().usedBytes();
      bytes +=
          volume.uuid().equals(layer.volume()) ? used : volume.uuid().equals(parent) ? -used : 0;
    }
    return Containerd.UsageResponse.newBuilder().setSize(Math.max(0, bytes)).build();
  }

  private Layer layer(String key) {
    return layers
        .find(key)
        .orElseThrow(() -> error(Code.NOT_FOUND, "snapshot %s does not exist".formatted(key)));
  }

  private Volume volume(Layer layer) throws IOException {
    return storage
        .find(layer.volume())
        .orElseThrow(() ->
            error(
                Code.DATA_LOSS,
                "the volume of snapshot %s has been deleted; restore it from the trash, or remove the image"
                    .formatted(layer.key())));
  }

  private void requireUnused(String key) {
    if (key.isEmpty()) {
      throw error(Code.INVALID_ARGUMENT, "a snapshot needs a key");
    }
    if (layers.find(key).isPresent()) {
      throw error(Code.ALREADY_EXISTS, "snapshot %s already exists".formatted(key));
    }
  }

  private Path scratch() {
    return root.resolve("mount");
  }

  private static Containerd.InfoResponse response(Layer layer) {
    return Containerd.InfoResponse.newBuilder().setInfo(describe(layer)).build();
  }

  private static Containerd.Info describe(Layer layer) {
    return Containerd.Info.newBuilder()
        .setName(layer.key())
        .setParent(layer.parent())
        .setKind(
            switch (layer.kind()) {
              case VIEW -> Containerd.Kind.VIEW;
              case ACTIVE -> Containerd.Kind.ACTIVE;
              case COMMITTED -> Containerd.Kind.COMMITTED;
            })
        .setCreatedAt(GrpcService.timestamp(layer.createdAt()))
        .setUpdatedAt(GrpcService.timestamp(layer.updatedAt()))
        .putAllLabels(layer.labels())
        .build();
  }
}
