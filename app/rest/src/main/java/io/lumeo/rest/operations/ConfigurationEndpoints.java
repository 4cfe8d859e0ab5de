package io.lumeo.rest.operations;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.http.UserRole;
import io.lumeo.rest.EndpointGroup;
import io.lumeo.service.config.ConfigurationService;
import io.lumeo.service.config.ConfigurationService.ConfigurationView;
import io.lumeo.service.server.StorageSystemRegistry;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The REST routes for the configuration and its history.
///
/// The text may contain secret URLs, so only administrators can read it.
record ConfigurationEndpoints(StorageSystemRegistry systems) implements EndpointGroup {
  private static final String CONFIGURATION = "/api/v1/configuration";
  private static final String VERSIONS = CONFIGURATION + "/versions";
  private static final String VERSION = VERSIONS + "/{version}";

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of(
                "GET",
                CONFIGURATION,
                "returns the configuration",
                call -> ApiResponse.ok(service(call).current()))
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(HttpBodyType.one(ConfigurationView.class)),
        ApiRoute.of("PUT", CONFIGURATION, "replaces the configuration", this::replace)
            .requireRole(UserRole.ADMINISTRATOR)
            .consumes(HttpBodyType.one(ConfigurationRequest.class))
            .produces(HttpBodyType.one(ConfigurationView.class)),
        ApiRoute.of("POST", CONFIGURATION + "/check", "validates a configuration", this::check)
            .readOnly()
            .consumes(HttpBodyType.one(ConfigurationCheckRequest.class))
            .produces(HttpBodyType.many(ConfigError.class)),
        ApiRoute.of(
                "GET", VERSIONS, "lists the configuration versions, newest first", this::versions)
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(HttpBodyType.many(ConfigurationVersionView.class)),
        ApiRoute.of("GET", VERSION, "returns a configuration version", this::version)
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(HttpBodyType.one(ConfigurationView.class)),
        ApiRoute.of(
                "GET",
                VERSION + "/diff",
                "returns a version's changes as a unified diff",
                this::diff)
            .requireRole(UserRole.ADMINISTRATOR)
            .queryParam("from", "integer")
            .produces(HttpBodyType.one(ConfigurationDiffView.class)),
        ApiRoute.of(
                "POST",
                VERSION + "/rollback",
                "rolls the configuration back to a version",
                this::rollBack)
            .requireRole(UserRole.ADMINISTRATOR)
            .produces(HttpBodyType.one(ConfigurationView.class)));
  }

  /// A request to replace the main file.
  ///
  /// @param comment the reason, for the history
  public record ConfigurationRequest(String text, @Nullable String comment) {}

  /// A configuration text to validate.
  public record ConfigurationCheckRequest(String text) {}

  /// An entry in the configuration history.
  public record ConfigurationVersionView(int number, String author, Instant at, String comment) {
    static ConfigurationVersionView of(Version version) {
      return new ConfigurationVersionView(
          version.number(), version.author(), version.time(), version.reason());
    }
  }

  /// A diff between two versions, with secrets masked.
  public record ConfigurationDiffView(int from, int to, String diff) {}

  private ApiResponse check(RequestContext call) throws IOException {
    return ApiResponse.ok(service(call).check(call.body(ConfigurationCheckRequest.class).text()));
  }

  /// An `If-Match` header was checked before, as for every change.
  private ApiResponse replace(RequestContext call) throws IOException {
    var wanted = call.body(ConfigurationRequest.class);
    return ApiResponse.ok(
        service(call)
            .replace(wanted.text(), Objects.requireNonNullElse(wanted.comment(), "changed")));
  }

  private static int number(RequestContext call) throws StorageException {
    var text = call.pathParam("version");
    if (!text.matches("\\d{1,9}")) {
      throw new StorageException.NotFound("version '%s' does not exist".formatted(text));
    }
    return Integer.parseInt(text);
  }

  private ApiResponse version(RequestContext call) throws IOException {
    return ApiResponse.ok(service(call).version(number(call)));
  }

  /// Compares with the previous version by default.
  private ApiResponse diff(RequestContext call) throws IOException {
    var to = number(call);
    var from = call.query("from").orElse(Integer.toString(Math.max(1, to - 1)));
    if (!from.matches("\\d{1,9}")) {
      throw new StorageException.InvalidArgument(
          "invalid version '%s': expected a number".formatted(from));
    }
    var first = Integer.parseInt(from);
    return ApiResponse.ok(new ConfigurationDiffView(first, to, service(call).diff(first, to)));
  }

  private ApiResponse rollBack(RequestContext call) throws IOException {
    var service = service(call);
    var active = service.rollBack(number(call), "roll back to version " + number(call));
    return ApiResponse.ok(service.version(active.orElseThrow().number()));
  }

  private ApiResponse versions(RequestContext call) throws IOException {
    return ApiResponse.ok(
        service(call).versions().stream().map(ConfigurationVersionView::of).toList());
  }

  private ConfigurationService service(RequestContext call) throws IOException {
    return new ConfigurationService(HttpUserInteraction.context(systems, call));
  }
}
