package io.lumeo.plugins.csi;

import static io.lumeo.grpc.GrpcService.error;
import static io.lumeo.plugins.csi.CsiDriver.require;
import static io.lumeo.service.volume.ProvisioningService.usableBytes;

import com.google.protobuf.Empty;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.common.json.Json;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemType;
import io.lumeo.grpc.GrpcService;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.cluster.ClusterService;
import io.lumeo.service.volume.HolderService;
import io.lumeo.service.volume.ProvisioningService.ProvisioningSpec;
import io.lumeo.storage.Pool;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The volume methods of CSI's Controller service. A volume's ID is its UUID.
record CsiControllerService(CsiDriver driver) {
  private static final int CREATE_DELETE_VOLUME = 1;
  private static final int PUBLISH_UNPUBLISH_VOLUME = 2;
  private static final int LIST_VOLUMES = 3;
  private static final int GET_CAPACITY = 4;
  private static final int CREATE_DELETE_SNAPSHOT = 5;
  private static final int LIST_SNAPSHOTS = 6;
  private static final int CLONE_VOLUME = 7;
  private static final int EXPAND_VOLUME = 9;
  private static final int LIST_VOLUMES_PUBLISHED_NODES = 10;
  private static final int VOLUME_CONDITION = 11;
  private static final int GET_VOLUME = 12;
  private static final int SINGLE_NODE_MULTI_WRITER = 13;
  private static final int GET_SNAPSHOT = 15;

  private static final long DEFAULT_BYTES = 1L << 30;
  private static final long ALIGNMENT_BYTES = 4096;
  private static final String CLAIM_NAME = "csi.storage.k8s.io/pvc/name";
  private static final String CLAIM_NAMESPACE = "csi.storage.k8s.io/pvc/namespace";

  void addTo(GrpcService service) {
    service
        .unary("ControllerGetCapabilities", Empty.getDefaultInstance(), _ -> capabilities())
        .unary("CreateVolume", Csi.CreateVolumeRequest.getDefaultInstance(), this::create)
        .action("DeleteVolume", Csi.Id.getDefaultInstance(), this::delete)
        .unary(
            "ValidateVolumeCapabilities",
            Csi.ValidateCapabilitiesRequest.getDefaultInstance(),
            this::validate)
        .unary("ListVolumes", Csi.ListRequest.getDefaultInstance(), this::list)
        .unary("ControllerGetVolume", Csi.Id.getDefaultInstance(), this::get)
        .unary("GetCapacity", Csi.GetCapacityRequest.getDefaultInstance(), this::capacity);
    if (driver.shared) {
      service
          .action(
              "ControllerPublishVolume",
              Csi.ControllerPublishRequest.getDefaultInstance(),
              this::publish)
          .action(
              "ControllerUnpublishVolume",
              Csi.ControllerUnpublishRequest.getDefaultInstance(),
              this::unpublish)
          .unary(
              "ControllerExpandVolume",
              Csi.ControllerExpandRequest.getDefaultInstance(),
              this::expand);
    }
  }

  /// A local volume is expanded by its node, because Kubernetes runs only one resizer.
  private Csi.Capabilities capabilities() {
    var types =
        new ArrayList<>(
            List.of(
                CREATE_DELETE_VOLUME,
                LIST_VOLUMES,
                GET_CAPACITY,
                CREATE_DELETE_SNAPSHOT,
                LIST_SNAPSHOTS,
                CLONE_VOLUME,
                VOLUME_CONDITION,
                GET_VOLUME,
                SINGLE_NODE_MULTI_WRITER,
                GET_SNAPSHOT));
    if (driver.shared) {
      types.addAll(List.of(PUBLISH_UNPUBLISH_VOLUME, LIST_VOLUMES_PUBLISHED_NODES, EXPAND_VOLUME));
    }
    return CsiDriver.capabilities(types);
  }

  private Csi.VolumeResponse create(Csi.CreateVolumeRequest request) throws IOException {
    require("volume_capabilities", request.getVolumeCapabilitiesCount() > 0);
    request.getVolumeCapabilitiesList().forEach(CsiDriver::requireSupported);
    if (request.getMutableCount() > 0) {
      throw error(
          Code.INVALID_ARGUMENT, "mutable parameters are not supported; use a storage class");
    }
    var requisite = request.getAccessibilityRequirements().getRequisiteList();
    if (!requisite.isEmpty() && requisite.stream().noneMatch(driver::isAccessibleFrom)) {
      throw error(
          Code.RESOURCE_EXHAUSTED, "this driver creates volumes only on node " + driver.node);
    }
    var parameters = StorageClassParameters.parse(request.getParametersMap());
    var source = request.getVolumeContentSource();
    var name = CsiTag.NAME.with(CsiTag.hash(request.getName()));
    var fingerprint = CsiTag.REQUEST.with(CsiTag.hash(fingerprint(parameters, source)));
    try (var _ = driver.lock("name", request.getName())) {
      var existing =
          driver.storage.list().stream()
              .filter(it -> !it.isSnapshot() && it.tags().contains(name))
              .findFirst();
      var volume =
          existing.isPresent()
              ? resume(existing.get(), fingerprint, request.getCapacityRange())
              : provision(request, parameters, List.of(name, fingerprint));
      var created = describe(volume);
      if (request.hasVolumeContentSource()) {
        created.setContentSource(source);
      }
      return Csi.VolumeResponse.newBuilder().setVolume(created).build();
    }
  }

  private static String fingerprint(
      StorageClassParameters parameters, Csi.VolumeContentSource source) {
    var parts = new ArrayList<>(parameters.fingerprintParts());
    parts.addAll(List.of(source.getSnapshot().getId(), source.getVolume().getId()));
    return Json.writeString(parts);
  }

  /// Finishes an earlier call with the same name.
  private Volume resume(Volume existing, String fingerprint, Csi.CapacityRange range)
      throws IOException {
    long sizeBytes = Math.max(usableBytes(existing), Long.parseLong(CsiTag.SIZE.of(existing)));
    if (!existing.tags().contains(fingerprint)
        || sizeBytes < range.getRequiredBytes()
        || exceeds(sizeBytes, range)) {
      throw error(
          Code.ALREADY_EXISTS,
          "volume '%s' exists with another size, source or parameters; choose another name"
              .formatted(existing.name()));
    }
    return driver.storage.grow(existing, sizeBytes);
  }

  private Volume provision(
      Csi.CreateVolumeRequest request, StorageClassParameters parameters, List<String> identity)
      throws IOException {
    var range = request.getCapacityRange();
    var source = source(request);
    long sizeBytes = size(range, source == null ? DEFAULT_BYTES : usableBytes(source));
    if (source != null && sizeBytes < usableBytes(source)) {
      throw error(
          Code.OUT_OF_RANGE,
          "the source has %d bytes; request at least that size".formatted(usableBytes(source)));
    }
    if (source != null && VolumeTags.isEncrypted(source.tags()) && !parameters.encrypted()) {
      throw error(
          Code.INVALID_ARGUMENT,
          "the source is encrypted; use a storage class with 'encrypted' and the source's secret");
    }
    if (source == null) {
      sizeBytes = Math.max(sizeBytes, minimumBytes(request));
    }
    var tags = new ArrayList<>(identity);
    tags.addAll(
        List.of(
            "csi", CsiTag.SIZE.with(sizeBytes), CsiTag.OVERCOMMIT.with(parameters.overcommit())));
    tags.addAll(parameters.tags());
    claimTag(request.getParametersMap()).ifPresent(tags::add);
    Volume volume;
    synchronized (driver) { // concurrent calls must not count the same capacity
      var pool = pool(source == null ? parameters.pool() : source.pool());
      requireCapacity(pool, parameters.overcommit(), sizeBytes);

      var name = CsiTag.volumeName(request.getName());
      volume =
          driver.storage.create(
              new ProvisioningSpec(
                  pool.uuid(),
                  name,
                  sizeBytes,
                  source,
                  tags,
                  parameters.properties(),
                  parameters.encrypted(),
                  null));
    }
    if (exceeds(usableBytes(volume), range)) {
      driver.storage.delete(volume);
      throw error(
          Code.OUT_OF_RANGE,
          "the pool rounds the size up to %d bytes; raise the limit"
              .formatted(usableBytes(volume)));
    }
    return volume;
  }

  /// The provisioner passes the claim with `--extra-create-metadata`. The tag is only for people,
  /// so a long name is cut.
  private static Optional<String> claimTag(Map<String, String> parameters) {
    return Optional.ofNullable(parameters.get(CLAIM_NAME))
        .map(name ->
            "pvc=%s/%s"
                .formatted(
                    VolumeHolder.sanitize(parameters.getOrDefault(CLAIM_NAMESPACE, "")),
                    VolumeHolder.sanitize(name)));
  }

  /// The smallest volume on which the requested file systems can be created.
  private static long minimumBytes(Csi.CreateVolumeRequest request) throws IOException {
    long bytes = 0;
    for (var capability : request.getVolumeCapabilitiesList()) {
      if (capability.hasMount()) {
        bytes =
            Math.max(
                bytes,
                FileSystemType.namedOrDefault(capability.getMount().getFsType()).minimumBytes());
      }
    }
    if (exceeds(bytes, request.getCapacityRange())) {
      throw error(
          Code.OUT_OF_RANGE, "the file system needs %d bytes; raise the limit".formatted(bytes));
    }
    return bytes;
  }

  /// Grows a volume within the overcommit limit of its storage class, if it has one.
  Volume grow(Volume volume, Csi.CapacityRange range) throws IOException {
    long sizeBytes = size(range, usableBytes(volume));
    var overcommit = CsiTag.OVERCOMMIT.of(volume);
    synchronized (driver) {
      if (!overcommit.isEmpty()) {
        requireCapacity(
            pool(volume.pool()), Double.parseDouble(overcommit), sizeBytes - usableBytes(volume));
      }
      return driver.storage.grow(volume, sizeBytes);
    }
  }

  private void requireCapacity(Pool pool, double overcommit, long bytes) throws IOException {
    long available = availableBytes(pool, overcommit);
    if (bytes > available) {
      var remedy =
          pool.diskLimitedFile()
              .map(file -> file.describeDisk() + "; free space there")
              .orElse("extend it");
      throw error(
          Code.RESOURCE_EXHAUSTED,
          "pool '%s' can provision only %s more; %s, or raise the parameter 'overcommit'"
              .formatted(pool.name(), HumanFormat.bytes(available), remedy));
    }
  }

  /// The total size of the volumes that a pool can still take; 0 if it is full.
  private long availableBytes(Pool pool, double overcommit) throws IOException {
    var space = pool.dataCapacity();
    long provisioned =
        driver.storage.list().stream()
            .filter(volume -> volume.pool().equals(pool.uuid()) && !volume.isSnapshot())
            .mapToLong(Volume::sizeBytes)
            .sum();
    return space.freeBytes() == 0
        ? 0
        : Math.max(0, (long) (space.sizeBytes() * overcommit) - provisioned);
  }

  private @Nullable Volume source(Csi.CreateVolumeRequest request) throws IOException {
    if (!request.hasVolumeContentSource()) {
      return null;
    }
    var source = request.getVolumeContentSource();
    var id = source.hasSnapshot() ? source.getSnapshot().getId() : source.getVolume().getId();
    if (!driver.shared
        && request.getAccessibilityRequirements().getRequisiteCount() > 0
        && driver.storage.find(id).isEmpty()) {
      throw redirect(id, request.getParametersMap());
    }
    return source.hasSnapshot() ? driver.snapshot(id) : driver.volume(id);
  }

  /// Handles a local source that this node does not have. After `RESOURCE_EXHAUSTED` the
  /// provisioner clears the claim's node, so that code is only for when the right one is unknown.
  private StatusRuntimeException redirect(String source, Map<String, String> parameters) {
    var missing = "source %s is not on node %s".formatted(source, driver.node);
    var name = parameters.get(CLAIM_NAME);
    if (driver.claims != null && name != null) {
      try {
        var node = driver.claims.redirect(parameters.getOrDefault(CLAIM_NAMESPACE, ""), name);
        return error(
            Code.NOT_FOUND,
            missing
                + (node.equals(driver.node)
                    ? "; it has been deleted"
                    : "; the claim moves to node " + node));
      } catch (IOException e) {
        missing += ", and the claim cannot be moved: " + e.getMessage();
      }
    }
    return error(Code.RESOURCE_EXHAUSTED, missing + "; run the pod on the node that has it");
  }

  private Pool pool(String name) throws IOException {
    try {
      var pool = driver.storage.pool(name);
      if (driver.shared && !pool.supports(StorageCapability.NODES)) {
        throw error(
            Code.INVALID_ARGUMENT,
            "pool '%s' cannot revoke a lost node's access; run the driver without --shared"
                .formatted(pool.name()));
      }
      return pool;
    } catch (StorageException.NotFound | StorageException.Refused e) {
      throw error(Code.INVALID_ARGUMENT, "invalid parameter 'pool': " + e.getMessage());
    }
  }

  /// The smallest aligned size in a range, or the largest up to `defaultBytes` if none is required.
  private static long size(Csi.CapacityRange range, long defaultBytes) {
    long required = range.getRequiredBytes();
    long limit = range.getLimitBytes();
    if (required < 0 || limit < 0) {
      throw error(Code.INVALID_ARGUMENT, "capacity_range must not be negative");
    }
    long sizeBytes =
        required > 0
            ? (required + ALIGNMENT_BYTES - 1) & -ALIGNMENT_BYTES
            : limit > 0 ? Math.min(defaultBytes, limit & -ALIGNMENT_BYTES) : defaultBytes;
    if (sizeBytes <= 0 || exceeds(sizeBytes, range)) {
      throw error(
          Code.OUT_OF_RANGE,
          "capacity_range must include a multiple of %d bytes".formatted(ALIGNMENT_BYTES));
    }
    return sizeBytes;
  }

  private static boolean exceeds(long sizeBytes, Csi.CapacityRange range) {
    return range.getLimitBytes() > 0 && sizeBytes > range.getLimitBytes();
  }

  private void delete(Csi.Id request) throws IOException {
    try (var _ = driver.lock("volume_id", request.getId())) {
      var volume = driver.findVolume(request.getId());
      if (volume.isEmpty()) {
        return;
      }
      if (CsiTag.NAME.of(volume.get()).isEmpty()) {
        throw error(
            Code.FAILED_PRECONDITION,
            "volume '%s' was not created by this driver; use the reclaim policy Retain"
                .formatted(volume.get().name()));
      }
      driver.storage.delete(volume.get());
    }
  }

  private void publish(Csi.ControllerPublishRequest request) throws IOException {
    var node = request.getNodeId();
    require("node_id", !node.isEmpty());
    CsiDriver.requireSupported(request.getVolumeCapability());
    try (var _ = driver.lock("volume_id", request.getVolumeId())) {
      var volume = driver.volume(request.getVolumeId());
      ClusterService.requireGateway(driver.attachments.context(), node);
      var other = publishedNode(volume).filter(it -> !it.equals(node));
      if (other.isPresent()) {
        throw error(
            Code.FAILED_PRECONDITION,
            "volume '%s' is published to node %s; unpublish it first"
                .formatted(volume.name(), other.get()));
      }
      if (publishedNode(volume).isEmpty()) {
        holders().publish(lookup(volume), node);
      }
    }
  }

  /// The masters revoke the node's access, so this needs no help from a node that is lost.
  private void unpublish(Csi.ControllerUnpublishRequest request) throws IOException {
    try (var _ = driver.lock("volume_id", request.getVolumeId())) {
      var volume = driver.findVolume(request.getVolumeId());
      var node =
          volume
              .flatMap(CsiControllerService::publication)
              .filter(
                  it -> request.getNodeId().isEmpty() || it.gateway().equals(request.getNodeId()));
      if (node.isPresent()) {
        holders().detach(lookup(volume.orElseThrow()), node.get().name());
      }
    }
  }

  private HolderService holders() {
    return new HolderService(driver.attachments.context());
  }

  private static VolumeLookup lookup(Volume volume) {
    return VolumeLookup.any(new StorageAddress("", volume.uuid()));
  }

  private static Optional<VolumeHolder> publication(Volume volume) {
    return volume.holders().stream()
        .filter(it -> it instanceof VolumeHolder.KubernetesNode)
        .findFirst();
  }

  static Optional<String> publishedNode(Volume volume) {
    return publication(volume).map(VolumeHolder::gateway);
  }

  private Csi.ValidateCapabilitiesResponse validate(Csi.ValidateCapabilitiesRequest request)
      throws IOException {
    require("volume_id", !request.getVolumeId().isEmpty());
    require("volume_capabilities", request.getVolumeCapabilitiesCount() > 0);
    driver.volume(request.getVolumeId());
    var capabilities = request.getVolumeCapabilitiesList();
    var response = Csi.ValidateCapabilitiesResponse.newBuilder();
    capabilities.stream()
        .flatMap(capability -> CsiDriver.unsupported(capability).stream())
        .findFirst()
        .ifPresentOrElse(
            response::setMessage,
            () ->
                response.setConfirmed(
                    Csi.ValidateCapabilitiesResponse.Confirmed.newBuilder()
                        .addAllVolumeCapabilities(capabilities)));
    return response.build();
  }

  /// Includes static volumes while they are published, because Kubernetes attaches a volume again
  /// if it is not listed.
  private Csi.ListVolumesResponse list(Csi.ListRequest request) throws IOException {
    var own =
        driver.storage.list().stream()
            .filter(it ->
                !it.isSnapshot()
                    && (!CsiTag.NAME.of(it).isEmpty() || publishedNode(it).isPresent()));
    var page = CsiDriver.Page.of(own, request);
    return Csi.ListVolumesResponse.newBuilder()
        .addAllEntries(page.entries().stream().map(this::withStatus).toList())
        .setNextToken(page.nextToken())
        .build();
  }

  private Csi.VolumeResponse get(Csi.Id request) throws IOException {
    require("volume_id", !request.getId().isEmpty());
    return withStatus(driver.volume(request.getId()));
  }

  private Csi.GetCapacityResponse capacity(Csi.GetCapacityRequest request) throws IOException {
    var parameters = StorageClassParameters.parse(request.getParametersMap());
    long available =
        driver.isAccessibleFrom(request.getAccessibleTopology())
            ? availableBytes(pool(parameters.pool()), parameters.overcommit())
            : 0;
    return Csi.GetCapacityResponse.newBuilder().setAvailableCapacity(available).build();
  }

  private Csi.ExpandResponse expand(Csi.ControllerExpandRequest request) throws IOException {
    require("capacity_range", request.hasCapacityRange());
    try (var _ = driver.lock("volume_id", request.getVolumeId())) {
      var volume = driver.volume(request.getVolumeId());
      var grown = grow(volume, request.getCapacityRange());
      return Csi.ExpandResponse.newBuilder()
          .setCapacityBytes(usableBytes(grown))
          .setNodeExpansionRequired(true)
          .build();
    }
  }

  private Csi.Volume.Builder describe(Volume volume) {
    var described =
        Csi.Volume.newBuilder().setVolumeId(volume.uuid()).setCapacityBytes(usableBytes(volume));
    driver.topology().ifPresent(described::addAccessibleTopology);
    return described;
  }

  private Csi.VolumeResponse withStatus(Volume volume) {
    var health = volume.health();
    var condition =
        Csi.VolumeCondition.newBuilder()
            .setAbnormal(!health.isOk())
            .setMessage(health.isOk() ? "healthy" : health.message());
    var status = Csi.VolumeResponse.Status.newBuilder().setVolumeCondition(condition);
    publishedNode(volume).ifPresent(status::addPublishedNodeIds);
    return Csi.VolumeResponse.newBuilder().setVolume(describe(volume)).setStatus(status).build();
  }
}
