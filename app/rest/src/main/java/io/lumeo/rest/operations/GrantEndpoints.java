package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.server.StorageSystemRegistry;
import io.lumeo.service.vm.ClientGrantService;
import io.lumeo.service.vm.ClientGrantSpec;
import io.lumeo.service.vm.RemoteVolumeExport;
import io.lumeo.service.vm.VolumeAccessService;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeGrant;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The resources that list, grant and revoke NBD access to a volume. Changes require an
/// administrator, because a grant gives access to the volume's data.
public record GrantEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String VOLUME = StorageSystemEndpoints.SYSTEM + "/volumes/{volume}";

  /// A request for a grant. The optional fields apply only to a client.
  ///
  /// @param renew whether to renew `certificate` for all its volumes, instead of adding a grant
  /// @param certificate the content of the client's `client-cert.pem`
  public record GrantRequest(
      VolumeGrant.GranteeKind kind,
      String name,
      @Nullable Boolean readOnly,
      @Nullable Boolean renew,
      @Nullable Long validForSeconds,
      @Nullable String certificate) {}

  /// A request to remove a grant.
  public record RevokeRequest(
      VolumeGrant.GranteeKind kind, String name, @Nullable Boolean allVolumes) {}

  /// The result of a grant.
  ///
  /// @param files the new files of the credentials directory; returned only once
  public record GrantResultView(
      ChangeResultView change,
      VolumeGrant grant,
      Map<String, String> files,
      @Nullable RemoteVolumeExport export) {}

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                VOLUME + "/grants",
                "lists the clients, users and groups that may open a volume",
                call -> ApiResponse.ok(access(call).list(volume(call))))
            .produces(HttpBodyType.one(VolumeAccessService.VolumeGrantList.class)),
        change(
                "grant",
                "grants a volume, or renews a certificate; a private key is returned only once",
                this::grant)
            .consumes(HttpBodyType.one(GrantRequest.class))
            .produces(HttpBodyType.one(GrantResultView.class)),
        change("revoke", "removes a grant and ends its connections", this::revoke)
            .consumes(HttpBodyType.one(RevokeRequest.class))
            .produces(HttpBodyType.one(ChangeResultView.class)));
  }

  private static ApiRoute change(String verb, String summary, ApiRoute.RouteHandler handler) {
    return ApiRoute.of("POST", VOLUME + "/" + verb, summary, handler)
        .requireRole(UserRole.ADMINISTRATOR)
        .queryParam(ApiRoute.DRY_RUN, "boolean")
        .storageChange();
  }

  private ApiResponse grant(RequestContext call) throws IOException {
    var volume = volume(call);
    var wanted = call.body(GrantRequest.class);
    var spec =
        new ClientGrantSpec(
            wanted.name(),
            Boolean.TRUE.equals(wanted.readOnly()),
            Boolean.TRUE.equals(wanted.renew()),
            wanted.validForSeconds() == null ? null : Duration.ofSeconds(wanted.validForSeconds()),
            wanted.certificate());
    var begun = systems.now();
    if (wanted.kind() != VolumeGrant.GranteeKind.CLIENT) {
      if (!spec.equals(new ClientGrantSpec(wanted.name(), false, false, null, null))) {
        throw new StorageException.InvalidArgument(
            "readOnly, renew, validForSeconds and certificate apply only to a client");
      }
      var done =
          access(call).grant(volume, new VolumeAccessService.Grantee(wanted.kind(), wanted.name()));
      return ApiResponse.ok(
          new GrantResultView(
              ChangeResultView.of(done, call.caller(), begun),
              VolumeGrant.local(wanted.kind(), wanted.name()),
              Map.of(),
              null));
    }

    if (call.headers().find("Prefer").orElse("").contains("respond-async")) {
      throw new StorageException.InvalidArgument(
          "a task cannot return credentials; omit the header 'Prefer: respond-async'");
    }
    if (spec.renew()) {
      requireAllVolumes(call);
    }
    var result =
        new ClientGrantService(HttpUserInteraction.context(systems, call)).grant(volume, spec);
    var change = ChangeResultView.of(result.change(), call.caller(), begun);
    return ApiResponse.ok(
            new GrantResultView(change, result.grant(), result.files(), result.export()))
        .withRecordable(new GrantResultView(change, result.grant(), Map.of(), result.export()));
  }

  private ApiResponse revoke(RequestContext call) throws IOException {
    var volume = volume(call);
    var wanted = call.body(RevokeRequest.class);
    boolean allVolumes = Boolean.TRUE.equals(wanted.allVolumes());
    if (allVolumes) {
      requireAllVolumes(call);
    }
    var begun = systems.now();
    var done =
        access(call)
            .revoke(
                volume, new VolumeAccessService.Grantee(wanted.kind(), wanted.name()), allVolumes);
    return ApiResponse.ok(ChangeResultView.of(done, call.caller(), begun));
  }

  private static void requireAllVolumes(RequestContext call) throws StorageException {
    if (!call.caller().canAccess(List.of("systems", call.pathParam("system"), "volumes"))) {
      throw new StorageException.Denied(
          "this request changes volumes outside the scope of token %s; use a token for the whole system"
              .formatted(call.caller().name()));
    }
  }

  private VolumeAccessService access(RequestContext call) throws StorageException {
    return new VolumeAccessService(HttpUserInteraction.context(systems, call));
  }

  private StorageAddress volume(RequestContext call) throws IOException {
    var _ = systems.member(call.pathParam("system")); // 404 comes before an invalid body
    return StorageSystemEndpoints.address(call, call.pathParam("volume"));
  }
}
