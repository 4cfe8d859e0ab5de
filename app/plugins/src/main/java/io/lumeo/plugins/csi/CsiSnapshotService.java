package io.lumeo.plugins.csi;

import static io.lumeo.grpc.GrpcService.error;
import static io.lumeo.plugins.csi.CsiDriver.require;
import static io.lumeo.service.volume.ProvisioningService.usableBytes;

import com.google.protobuf.Empty;
import io.grpc.Status.Code;
import io.lumeo.grpc.GrpcService;
import io.lumeo.grpc.generated.Csi;
import io.lumeo.service.snapshot.SnapshotService;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// The snapshot methods of CSI's Controller service, and the GroupController and SnapshotMetadata
/// services. A snapshot's ID is its UUID. A mounted volume is frozen on its node.
record CsiSnapshotService(CsiDriver driver) {
  private static final int CREATE_DELETE_GET_VOLUME_GROUP_SNAPSHOT = 1;
  private static final int MAX_RANGES_PER_RESPONSE = 4096;

  void addTo(GrpcService controller) {
    controller
        .unary("CreateSnapshot", Csi.CreateSnapshotRequest.getDefaultInstance(), this::create)
        .action("DeleteSnapshot", Csi.Id.getDefaultInstance(), this::delete)
        .unary(
            "GetSnapshot",
            Csi.Id.getDefaultInstance(),
            request -> response(snapshot("snapshot_id", request.getId())))
        .unary("ListSnapshots", Csi.ListRequest.getDefaultInstance(), this::list);
  }

  GrpcService groups() {
    var capabilities = CsiDriver.capabilities(List.of(CREATE_DELETE_GET_VOLUME_GROUP_SNAPSHOT));
    return new GrpcService("csi.v1.GroupController")
        .unary("GroupControllerGetCapabilities", Empty.getDefaultInstance(), _ -> capabilities)
        .unary(
            "CreateVolumeGroupSnapshot",
            Csi.CreateGroupSnapshotRequest.getDefaultInstance(),
            this::createGroup)
        .action(
            "DeleteVolumeGroupSnapshot",
            Csi.GroupSnapshotRequest.getDefaultInstance(),
            this::deleteGroup)
        .unary(
            "GetVolumeGroupSnapshot",
            Csi.GroupSnapshotRequest.getDefaultInstance(),
            this::getGroup);
  }

  GrpcService metadata() {
    return new GrpcService("csi.v1.SnapshotMetadata")
        .streaming(
            "GetMetadataAllocated",
            Csi.MetadataAllocatedRequest.getDefaultInstance(),
            request ->
                ranges(
                    snapshot("snapshot_id", request.getSnapshotId()),
                    null,
                    request.getStartingOffset(),
                    request.getMaxResults()))
        .streaming("GetMetadataDelta", Csi.MetadataDeltaRequest.getDefaultInstance(), this::delta);
  }

  private Csi.SnapshotResponse create(Csi.CreateSnapshotRequest request) throws IOException {
    require("source_volume_id", !request.getSourceVolumeId().isEmpty());
    return response(
        take(request.getName(), Set.of(request.getSourceVolumeId()), CsiTag.NAME).getFirst());
  }

  private Csi.GroupSnapshotResponse createGroup(Csi.CreateGroupSnapshotRequest request)
      throws IOException {
    require("source_volume_ids", request.getSourceVolumeIdsCount() > 0);
    return group(
        take(request.getName(), Set.copyOf(request.getSourceVolumeIdsList()), CsiTag.GROUP));
  }

  /// Snapshots volumes at one instant, unless an earlier call with this name has.
  private List<Volume> take(String name, Set<String> sources, CsiTag kind) throws IOException {
    try (var _ = driver.lock("name", name)) {
      var identity = kind.with(CsiTag.hash(name));
      if (tagged(identity).isEmpty()) {
        var volumes = new ArrayList<Volume>();
        for (var source : sources) {
          volumes.add(driver.volume(source));
        }
        driver.storage.snapshot(
            volumes,
            CsiTag.volumeName(name),
            volume -> List.of("csi", identity, CsiTag.SOURCE.with(volume.uuid())));
      }
      var snapshots = tagged(identity);
      if (!snapshots.stream()
          .map(CsiSnapshotService::sourceOf)
          .collect(Collectors.toSet())
          .equals(sources)) {
        throw error(
            Code.ALREADY_EXISTS,
            "snapshot '%s' exists with other source volumes; choose another name".formatted(name));
      }
      return snapshots;
    }
  }

  private void delete(Csi.Id request) throws IOException {
    try (var _ = driver.lock("snapshot_id", request.getId())) {
      var snapshot = driver.storage.find(request.getId()).filter(Volume::isSnapshot).orElse(null);
      if (snapshot == null) {
        return;
      }
      if (!CsiTag.GROUP.of(snapshot).isEmpty()) {
        throw error(
            Code.INVALID_ARGUMENT,
            "snapshot %s is part of a group snapshot; delete that".formatted(snapshot.uuid()));
      }
      if (CsiTag.NAME.of(snapshot).isEmpty()) {
        throw error(
            Code.FAILED_PRECONDITION,
            "snapshot '%s' was not created by this driver; use the deletion policy Retain"
                .formatted(snapshot.name()));
      }
      driver.storage.delete(snapshot);
    }
  }

  /// A snapshot that a policy has taken is listed only by its ID, so that it can be imported.
  private Csi.ListSnapshotsResponse list(Csi.ListRequest request) throws IOException {
    var id = request.getSnapshotId();
    var source = request.getSourceVolumeId();
    var matching =
        driver.storage.list().stream()
            .filter(Volume::isSnapshot)
            .filter(snapshot ->
                id.isEmpty() ? !CsiTag.SOURCE.of(snapshot).isEmpty() : id.equals(snapshot.uuid()))
            .filter(snapshot -> source.isEmpty() || source.equals(sourceOf(snapshot)));
    var page = CsiDriver.Page.of(matching, request);
    return Csi.ListSnapshotsResponse.newBuilder()
        .addAllEntries(page.entries().stream().map(CsiSnapshotService::response).toList())
        .setNextToken(page.nextToken())
        .build();
  }

  private void deleteGroup(Csi.GroupSnapshotRequest request) throws IOException {
    try (var _ = driver.lock("group_snapshot_id", request.getGroupSnapshotId())) {
      for (var snapshot : members(request)) {
        driver.storage.delete(snapshot);
      }
    }
  }

  private Csi.GroupSnapshotResponse getGroup(Csi.GroupSnapshotRequest request) throws IOException {
    require("group_snapshot_id", !request.getGroupSnapshotId().isEmpty());
    var members = members(request);
    if (members.isEmpty()) {
      throw error(
          Code.NOT_FOUND,
          "group snapshot %s does not exist".formatted(request.getGroupSnapshotId()));
    }
    return group(members);
  }

  /// The request may name more snapshots than remain after an interrupted deletion.
  private List<Volume> members(Csi.GroupSnapshotRequest request) throws IOException {
    var members = tagged(CsiTag.GROUP.with(request.getGroupSnapshotId()));
    var named = request.getSnapshotIdsList();
    if (!named.isEmpty() && !members.stream().map(Volume::uuid).allMatch(named::contains)) {
      throw error(Code.INVALID_ARGUMENT, "snapshot_ids must list every snapshot of the group");
    }
    return members;
  }

  private List<Csi.MetadataResponse> delta(Csi.MetadataDeltaRequest request) throws IOException {
    var base = snapshot("base_snapshot_id", request.getBaseSnapshotId());
    var target = snapshot("target_snapshot_id", request.getTargetSnapshotId());
    if (!sourceOf(base).equals(sourceOf(target))) {
      throw error(Code.INVALID_ARGUMENT, "the two snapshots must be of the same volume");
    }
    return ranges(target, base.uuid(), request.getStartingOffset(), request.getMaxResults());
  }

  /// A delta includes discarded ranges, which the caller then reads as zeroes.
  private List<Csi.MetadataResponse> ranges(
      Volume snapshot, @Nullable String base, long offset, int maxResults) throws IOException {
    if (offset < 0 || offset > usableBytes(snapshot)) {
      throw error(
          Code.OUT_OF_RANGE, "starting_offset must be between 0 and " + usableBytes(snapshot));
    }
    if (maxResults < 0) {
      throw error(Code.INVALID_ARGUMENT, "max_results must not be negative");
    }
    var header =
        Csi.MetadataResponse.newBuilder()
            .setBlockMetadataType(Csi.MetadataResponse.Type.VARIABLE_LENGTH)
            .setVolumeCapacityBytes(usableBytes(snapshot))
            .build();
    long start =
        snapshot.sizeBytes() - usableBytes(snapshot); // the caller reads the decrypted device
    var responses =
        new SnapshotService(driver.attachments.context())
            .changes(new StorageAddress("", snapshot.uuid()), base).stream()
                .filter(extent ->
                    extent.end() > start + offset && extent.offset() < snapshot.sizeBytes())
                .map(extent ->
                    Csi.MetadataResponse.Block.newBuilder()
                        .setByteOffset(Math.max(extent.offset(), start) - start)
                        .setSizeBytes(
                            Math.min(extent.end(), snapshot.sizeBytes())
                                - Math.max(extent.offset(), start))
                        .build())
                .gather(
                    Gatherers.windowFixed(
                        maxResults == 0
                            ? MAX_RANGES_PER_RESPONSE
                            : Math.min(maxResults, MAX_RANGES_PER_RESPONSE)))
                .map(blocks -> header.toBuilder().addAllBlockMetadata(blocks).build())
                .toList();
    return responses.isEmpty() ? List.of(header) : responses;
  }

  private Volume snapshot(String field, String id) throws IOException {
    require(field, !id.isEmpty());
    return driver.snapshot(id);
  }

  private List<Volume> tagged(String tag) throws IOException {
    return driver.storage.list().stream()
        .filter(it -> it.isSnapshot() && it.tags().contains(tag))
        .toList();
  }

  private static String sourceOf(Volume snapshot) {
    var recorded = CsiTag.SOURCE.of(snapshot);
    return recorded.isEmpty() ? Objects.requireNonNullElse(snapshot.origin(), "") : recorded;
  }

  private static Csi.SnapshotResponse response(Volume snapshot) {
    return Csi.SnapshotResponse.newBuilder().setSnapshot(describe(snapshot)).build();
  }

  private static Csi.GroupSnapshotResponse group(List<Volume> members) {
    var snapshots = members.stream().map(CsiSnapshotService::describe).toList();
    var group =
        Csi.GroupSnapshot.newBuilder()
            .setGroupSnapshotId(snapshots.getFirst().getGroupSnapshotId())
            .setCreationTime(snapshots.getFirst().getCreationTime())
            .addAllSnapshots(snapshots)
            .setReadyToUse(true);
    return Csi.GroupSnapshotResponse.newBuilder().setGroupSnapshot(group).build();
  }

  private static Csi.Snapshot describe(Volume snapshot) {
    return Csi.Snapshot.newBuilder()
        .setSnapshotId(snapshot.uuid())
        .setSourceVolumeId(sourceOf(snapshot))
        .setGroupSnapshotId(CsiTag.GROUP.of(snapshot))
        .setSizeBytes(usableBytes(snapshot))
        .setCreationTime(
            GrpcService.timestamp(Objects.requireNonNullElse(snapshot.createdAt(), Instant.EPOCH)))
        .setReadyToUse(true)
        .build();
  }
}
