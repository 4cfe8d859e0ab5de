package io.lumeo.rest;

import static io.lumeo.http.Shape.many;
import static io.lumeo.http.Shape.one;

import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Route;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;

/// The REST routes for background tasks, running and ended.
record TaskResources(Tasks tasks) implements ResourceGroup {
  static final String TASKS = "/api/v1/tasks";
  private static final String[] NARROWED = {"state", "verb", "by"};

  @Override
  public List<Route> routes() {
    return List.of(
        Route.of("GET", TASKS, "lists the tasks, newest first", this::list)
            .paged()
            .narrowedBy(NARROWED)
            .giving(many(TaskView.class)),
        Route.of("GET", TASKS + "/{task}", "returns a task", this::task).giving(one(TaskView.class)),
        Route.of("DELETE", TASKS + "/{task}", "stops a task at its next safe point", this::cancel));
  }

  private Answer list(Call call) throws IOException {
    return Page.of(
        call, Page.narrowed(call, tasks.list(), NARROWED), TaskView::id, Comparator.reverseOrder());
  }

  private Answer task(Call call) throws IOException {
    return Answer.ok(tasks.task(call.segment("task")));
  }

  private Answer cancel(Call call) throws IOException {
    tasks.cancel(call.segment("task"));
    return Answer.nothing();
  }
}
