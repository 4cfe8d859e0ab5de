package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.HttpBodyType;
import io.lumeo.http.RequestContext;
import io.lumeo.service.server.CommandSuggestionService;
import java.util.List;

/// The command lines for tasks that the API leaves to the CLI.
public record CommandEndpoints(CommandSuggestionService commands) implements EndpointGroup {
  private static final String UNKNOWN_TASK = "'%s' is not a task; use one of: %s";

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        route("/api/v1/command", "add-repository or serve-pool", this::ofServer),
        route(
            "/api/v1/systems/{system}/command",
            "export, mount, change-key, migrate, copy, restore-file, salvage-backup, move-pool or upload",
            this::ofSystem));
  }

  private static ApiRoute route(String path, String tasks, ApiRoute.RouteHandler handler) {
    return ApiRoute.of(
            "GET", path, "returns the command line for a task, to run on the server", handler)
        .withQuery("task", "Required: " + tasks + ".")
        .withQuery("name", "The volume, snapshot or repository.")
        .withQuery(
            "path", "The file to restore, the backup to salvage, or the repository's directory.")
        .produces(HttpBodyType.one(CommandSuggestionService.SuggestedCommand.class));
  }

  private ApiResponse ofServer(RequestContext call) throws StorageException {
    var task = task(call, CommandSuggestionService.ServerTask.class);
    return ApiResponse.ok(commands.suggest(task, text(call, "name"), text(call, "path")));
  }

  private ApiResponse ofSystem(RequestContext call) throws StorageException {
    var task = task(call, CommandSuggestionService.SystemTask.class);
    return ApiResponse.ok(
        commands.suggest(call.pathParam("system"), task, text(call, "name"), text(call, "path")));
  }

  private static <E extends Enum<E>> E task(RequestContext call, Class<E> type)
      throws StorageException {
    return call.enumParam("task", type, UNKNOWN_TASK)
        .orElseThrow(() -> new StorageException.InvalidArgument("specify the 'task'"));
  }

  private static String text(RequestContext call, String name) {
    return call.query(name).orElse("");
  }
}
