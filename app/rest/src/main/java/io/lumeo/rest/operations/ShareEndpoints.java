package io.lumeo.rest.operations;

import io.lumeo.filesystem.FileSystemType;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.mount.ServerMountService;
import io.lumeo.service.mount.ServerMountService.MountPointView;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.service.share.ShareService;
import io.lumeo.service.share.ShareService.ShareView;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The resources that mount a volume on the server's host, and show its shares. Its properties turn
/// those on.
public record ShareEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String VOLUME = StorageSystemEndpoints.SYSTEM + "/volumes/{volume}";

  /// A request to mount a volume.
  ///
  /// @param fileSystem created if the volume is blank
  /// @param persistent whether to mount it at every boot too
  public record VolumeMountRequest(
      @Nullable FileSystemType fileSystem, @Nullable Boolean persistent) {}

  /// The shares that the properties of a volume ask for.
  public record ShareList(List<ShareView> shares) {}

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                VOLUME + "/shares",
                "lists the shares of a volume, with their state on the server's host",
                this::list)
            .produces(HttpBodyType.one(ShareList.class)),
        change("mount", "mounts a volume in /mnt/lumeo on the server's host", this::mount)
            .consumes(HttpBodyType.one(VolumeMountRequest.class)),
        change(
            "unmount",
            "ends the shares of a volume in /mnt/lumeo, and unmounts it",
            call -> ApiResponse.ok(mounts(call).unmount(volume(call)))));
  }

  private static ApiRoute change(String verb, String summary, ApiRoute.RouteHandler handler) {
    return ApiRoute.of("POST", VOLUME + "/" + verb, summary, handler)
        .requireRole(UserRole.ADMINISTRATOR)
        .queryParam(ApiRoute.DRY_RUN, "boolean")
        .produces(HttpBodyType.one(MountPointView.class));
  }

  private ApiResponse list(RequestContext call) throws IOException {
    var service = new ShareService(HttpUserInteraction.context(systems, call));
    return ApiResponse.ok(new ShareList(service.list(volume(call))));
  }

  private ApiResponse mount(RequestContext call) throws IOException {
    var volume = volume(call);
    var wanted = call.body(VolumeMountRequest.class);
    return ApiResponse.ok(
        mounts(call).mount(volume, wanted.fileSystem(), Boolean.TRUE.equals(wanted.persistent())));
  }

  private ServerMountService mounts(RequestContext call) throws IOException {
    return new ServerMountService(HttpUserInteraction.context(systems, call));
  }

  private StorageAddress volume(RequestContext call) throws IOException {
    var _ = systems.member(call.pathParam("system")); // 404 comes before an invalid body
    return StorageSystemEndpoints.address(call, call.pathParam("volume"));
  }
}
