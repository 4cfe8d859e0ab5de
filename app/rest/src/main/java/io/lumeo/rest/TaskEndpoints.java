package io.lumeo.rest;

import static io.lumeo.http.HttpBodyType.many;
import static io.lumeo.http.HttpBodyType.one;

import io.lumeo.block.StorageException;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.ApiRoute;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The REST routes for background tasks, running and ended.
record TaskEndpoints(TaskManager tasks, Supplier<List<TaskView>> backups) implements EndpointGroup {
  static final String TASKS = "/api/v1/tasks";
  private static final String[] FILTER_FIELDS = {"state", "verb", "by"};

  @Override
  public List<ApiRoute> routes() {
    return List.of(
        ApiRoute.of("GET", TASKS, "lists the tasks, newest first", this::list)
            .paged()
            .filterableBy(FILTER_FIELDS)
            .produces(many(TaskView.class)),
        ApiRoute.of("GET", TASKS + "/{task}", "returns a task", this::task)
            .produces(one(TaskView.class)),
        ApiRoute.of(
            "DELETE", TASKS + "/{task}", "stops a task at its next safe point", this::cancel));
  }

  private ApiResponse list(RequestContext call) throws IOException {
    return Paginator.of(
        call,
        Paginator.filter(
            call,
            Stream.concat(tasks.list().stream(), backups.get().stream()).toList(),
            FILTER_FIELDS),
        TaskView::id,
        Comparator.reverseOrder());
  }

  private ApiResponse task(RequestContext call) throws IOException {
    var id = call.pathParam("task");
    var backup = findBackup(id);
    return ApiResponse.ok(backup.isPresent() ? backup.get() : tasks.task(id));
  }

  private ApiResponse cancel(RequestContext call) throws IOException {
    var id = call.pathParam("task");
    if (findBackup(id).isPresent()) {
      throw new StorageException.Unsupported(
          "task '%s' belongs to a policy; pause the policy to stop its backups".formatted(id));
    }
    tasks.cancel(id);
    return ApiResponse.noContent();
  }

  private Optional<TaskView> findBackup(String id) {
    return backups.get().stream().filter(task -> task.id().equals(id)).findFirst();
  }
}
