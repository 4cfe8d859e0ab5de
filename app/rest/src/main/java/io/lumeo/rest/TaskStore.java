package io.lumeo.rest;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/// Stores tasks as JSON in the state database.
final class TaskStore {
  private static final int MAX_TASKS = 1000;

  private static final List<String> SCRIPTS =
      List.of(
          """
          CREATE TABLE task (
            id TEXT PRIMARY KEY,
            state TEXT NOT NULL,
            view TEXT NOT NULL);
          """);

  private final StateDatabase database;

  TaskStore(StateDatabase database) throws StateDatabaseException {
    database.migrate("tasks", SCRIPTS);
    this.database = database;
  }

  /// Saves a task and deletes the oldest finished tasks beyond the limit.
  void save(TaskView task) {
    database.write(handle -> {
      handle.execute(
          "INSERT INTO task VALUES (?, ?, ?)"
              + " ON CONFLICT (id) DO UPDATE SET state = excluded.state, view = excluded.view",
          task.id(),
          task.state().name(),
          Json.writeString(task));
      return handle.execute(
          "DELETE FROM task WHERE state <> 'RUNNING' AND id <="
              + " (SELECT id FROM task ORDER BY id DESC LIMIT 1 OFFSET ?)",
          MAX_TASKS);
    });
  }

  /// The latest first.
  List<TaskView> list() {
    return views("SELECT view FROM task ORDER BY id DESC");
  }

  List<TaskView> running() {
    return views("SELECT view FROM task WHERE state = 'RUNNING'");
  }

  Optional<TaskView> find(String id) {
    return views("SELECT view FROM task WHERE id = ?", id).stream().findFirst();
  }

  private List<TaskView> views(String query, Object... arguments) {
    return database.read(
        handle -> handle.select(query, arguments).mapTo(String.class).map(TaskStore::view).list());
  }

  private static TaskView view(String json) {
    try {
      return JsonRecordMapper.fromTree(
          Json.read(json.getBytes(StandardCharsets.UTF_8)), TaskView.class);
    } catch (InvalidJsonException e) {
      throw new IllegalStateException("the state database contains an unreadable task", e);
    }
  }
}
