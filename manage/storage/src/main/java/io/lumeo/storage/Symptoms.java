package io.lumeo.storage;

import static io.lumeo.storage.Symptom.Degree.FULL;
import static io.lumeo.storage.Symptom.Degree.MILD;
import static io.lumeo.storage.Symptom.Degree.RULED_OUT;

import java.util.ArrayList;
import java.util.List;

/// Collects the [symptoms][Symptom] of one inventory. For one thread.
public final class Symptoms {
  private final Inventory inventory;
  private final List<Symptom> found = new ArrayList<>();

  public Symptoms(Inventory inventory) {
    this.inventory = inventory;
  }

  /// Of a pool.
  public void add(Trouble trouble, Pool pool, String detail, List<Advice> advice) {
    add(trouble, pool, false, detail, advice);
  }

  /// The same of a trouble that may be only a note.
  public void add(Trouble trouble, Pool pool, boolean isMild, String detail, List<Advice> advice) {
    found.add(
        new Symptom(
            trouble, isMild ? MILD : FULL, pool.uuid(), inventory.nameOf(pool), detail, advice));
  }

  /// Of a volume.
  public void add(Trouble trouble, Volume volume, String detail, List<Advice> advice) {
    add(trouble, volume, false, detail, advice);
  }

  /// The same of a trouble that may be only a note.
  public void add(
      Trouble trouble, Volume volume, boolean isMild, String detail, List<Advice> advice) {
    found.add(
        new Symptom(
            trouble,
            isMild ? MILD : FULL,
            volume.uuid(),
            inventory.nameOf(volume),
            detail,
            advice));
  }

  /// Of a device, a folder or the whole system.
  public void add(Trouble trouble, String object, String detail, List<Advice> advice) {
    add(trouble, object, false, detail, advice);
  }

  /// The same of a trouble that may be only a note.
  public void add(
      Trouble trouble, String object, boolean isMild, String detail, List<Advice> advice) {
    found.add(new Symptom(trouble, isMild ? MILD : FULL, "", object, detail, advice));
  }

  /// Says that the pool or volume with this uuid does not have a trouble, whatever its figures say.
  public void ruleOut(Trouble trouble, String uuid) {
    found.add(new Symptom(trouble, RULED_OUT, uuid, "", "", List.of()));
  }

  /// In the order in which they were added.
  public List<Symptom> all() {
    return List.copyOf(found);
  }
}
