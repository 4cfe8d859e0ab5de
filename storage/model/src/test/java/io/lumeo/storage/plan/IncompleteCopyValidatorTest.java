package io.lumeo.storage.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.storage.property.PropertyTable;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class IncompleteCopyValidatorTest {
  @Test
  void everyUseIsChecked() {
    var tags = new TreeSet<String>();
    var snapshot = new Change.CreateSnapshot("v", "s", null, true, true, tags);
    assertThat(
            List.<Change>of(
                snapshot,
                new Change.CreateSnapshots(List.of(snapshot)),
                new Change.CreateClone("v", "c", true, tags),
                new Change.ExtendVolume("v", 512, Change.FileSystemResize.GROW),
                new Change.ShrinkVolume("v", 512),
                new Change.GrowFileSystem("v"),
                new Change.Trim("v"),
                new Change.Unlock("v", null),
                new Change.Rename("v", "w"),
                Change.SetProperties.of("v", PropertyTable.QUOTA, 0L),
                new Change.SetTags("v", tags, tags)))
        .allSatisfy(change ->
            assertThat(IncompleteCopyValidator.usedBy(change)).containsExactly(change.subject()));
  }

  @Test
  void resumingAndDeletingAreAllowed() {
    assertThat(
            List.<Change>of(
                new Change.Activate("v", true),
                new Change.ExtendVolume("v", 512, Change.FileSystemResize.LEAVE),
                new Change.SealCopy("v"),
                new Change.CompleteCopy("v"),
                new Change.Trash("v", Duration.ZERO),
                new Change.Purge("v"),
                new Change.Delete("v")))
        .allSatisfy(change ->
            assertThat(IncompleteCopyValidator.usedBy(change)).doesNotContain(change.subject()));
  }
}
