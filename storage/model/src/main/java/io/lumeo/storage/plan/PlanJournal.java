package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Denied;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.text.HumanFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The write-ahead journal of running plans. Each plan has one file, which is replaced atomically
/// before and after every step and synced before the step starts, so every change is recorded.
///
/// The directory may belong to another user. All plans are listed, but steps are loaded only if the
/// caller or root wrote them, because they run with the caller's privileges.
///
/// Thread-safe if each thread writes a different plan.
///
/// @param <S> the driver's step type
public final class PlanJournal<S> {
  private static final String SUFFIX = ".json";

  /// The number of finished plans to keep.
  private static final int MAX_HISTORY = 200;

  private static final int MAX_ENTRY_BYTES = 256 << 20;

  private final Path dir;
  private final Path historyDir;
  private final Class<S> stepType;

  /// Creates a journal whose directory is created on first use.
  ///
  /// @param stepType a record class
  public PlanJournal(Path dir, Class<S> stepType) {
    this.dir = dir;
    this.historyDir = dir.resolve("ended");
    this.stepType = stepType;
  }

  /// Writes an entry durably.
  ///
  /// @throws CommandFailed if the journal cannot be written
  public void write(PlanJournalEntry<S> entry) throws CommandFailed {
    try (var running = TrustedDirectory.openOrCreateForOwner(dir);
        var history = TrustedDirectory.openOrCreateForOwner(historyDir)) {
      if (!running.isShared()) {
        running.makePrivate("."); // plans name volumes; the history is below it
      }
      var name = entry.id() + SUFFIX;
      running.write(name, entry.encode(), TrustedDirectory.READABLE);
      running.flush();
      if (entry.hasEnded()) {
        running.move(name, history);
        running.flush();
        pruneHistory(history);
      }
    } catch (IOException e) {
      throw new CommandFailed(
          ("the plan journal in %s cannot be written, so nothing is changed: %s; free space"
                  + " on its file system or repair the disk")
              .formatted(dir, e.getMessage()),
          e);
    }
  }

  private static void pruneHistory(TrustedDirectory history) throws IOException {
    var old = names(history);
    for (var name : old.subList(0, Math.max(0, old.size() - MAX_HISTORY))) {
      history.delete(name);
    }
  }

  /// Lists the unfinished plans of all users, oldest first.
  ///
  /// @throws CommandFailed if the journal or an entry cannot be read
  public List<UnfinishedPlan> unfinished() throws CommandFailed {
    var plans = new ArrayList<UnfinishedPlan>();
    if (Files.isDirectory(dir)) {
      try (var running = TrustedDirectory.open(dir)) {
        for (var name : names(running)) {
          readUnfinished(running, name).ifPresent(plans::add);
        }
      } catch (IOException e) {
        throw unreadable(e);
      }
    }
    return plans;
  }

  private Optional<UnfinishedPlan> readUnfinished(TrustedDirectory running, String name)
      throws IOException {
    try {
      var entry = decode(name, running.readShared(name, MAX_ENTRY_BYTES));
      return entry.hasEnded() ? Optional.empty() : Optional.of(entry.toUnfinishedPlan());
    } catch (NoSuchFileException _) {
      return Optional.empty(); // it has just ended
    }
  }

  /// The plan with this id, if it is unfinished.
  ///
  /// @throws CommandFailed if the journal or an entry cannot be read
  public Optional<UnfinishedPlan> unfinished(String id) throws CommandFailed {
    return unfinished().stream().filter(candidate -> candidate.plan().id().equals(id)).findFirst();
  }

  /// Loads an unfinished plan with its steps, to resume or undo it.
  ///
  /// @throws Denied if a user other than the caller and root could have written them
  /// @throws CommandFailed if the entry cannot be read
  public Optional<PlanJournalEntry<S>> loadForResume(String id) throws StorageException {
    if (unfinished(id).isEmpty()) {
      return Optional.empty();
    }
    var name = id + SUFFIX;
    try (var running = TrustedDirectory.open(dir)) {
      return Optional.of(decode(name, running.readOwnedByCaller(name, MAX_ENTRY_BYTES)))
          .filter(entry -> entry.id().equals(id) && !entry.hasEnded());
    } catch (StorageException.Denied foreign) {
      throw new Denied(
          ("plan %s can be finished or undone only by the user who started it, or by that"
                  + " user's server: %s")
              .formatted(id, foreign.getMessage()));
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private CommandFailed unreadable(IOException e) {
    return e instanceof CommandFailed badEntry
        ? badEntry
        : new CommandFailed(
            "the plan journal in %s cannot be read: %s".formatted(dir, e.getMessage()), e);
  }

  private static List<String> names(TrustedDirectory directory) throws IOException {
    return directory.list().stream().filter(name -> name.endsWith(SUFFIX)).toList();
  }

  private PlanJournalEntry<S> decode(String name, byte[] bytes) throws CommandFailed {
    try {
      return PlanJournalEntry.decode(bytes, stepType);
    } catch (InvalidJsonException | RuntimeException e) {
      throw new CommandFailed(
          ("the journal entry %s of an unfinished plan cannot be read: %s; check the"
                  + " system, then move the file away")
              .formatted(dir.resolve(name), HumanFormat.sanitize(String.valueOf(e.getMessage()))),
          e);
    }
  }
}
