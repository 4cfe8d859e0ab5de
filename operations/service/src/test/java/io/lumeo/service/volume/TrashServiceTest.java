package io.lumeo.service.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ConfirmationDeclinedException;
import io.lumeo.service.ServiceFixture;
import io.lumeo.service.VolumeLookup;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrashServiceTest extends ServiceFixture {
  private static final VolumeLookup DB = VolumeLookup.volume(at("db"));

  @Test
  void theTrashNeedsNoConfirmationAndCanBeUndone() throws Exception {
    var trash = new TrashService(context);
    assertThat(trash.trash(List.of(DB), null).hints())
        .map(Remedy::action)
        .containsExactly(RemedyAction.RESTORE_FROM_TRASH, RemedyAction.PURGE_FROM_TRASH);
    assertThat(names("a").isInTrash("db")).isTrue();
    trash.restore(at("db"));
    assertThat(names("a").isVolumeOrSnapshot("db")).isTrue();
    assertThat(confirmations).isEmpty();
  }

  @Test
  void aDeclinedDeletionChangesNothing() throws Exception {
    declines = true;
    assertThatThrownBy(() -> new TrashService(context).delete(List.of(DB)))
        .isInstanceOf(ConfirmationDeclinedException.class);
    assertThat(names("a").isVolumeOrSnapshot("db")).isTrue();
  }

  @Test
  void nothingIsDeletedUnlessAllAreFound() throws Exception {
    var refs = List.of(DB, VolumeLookup.volume(at("missing")));
    assertThatThrownBy(() -> new TrashService(context).delete(refs))
        .isInstanceOf(StorageException.NotFound.class);
    assertThat(names("a").isVolumeOrSnapshot("db")).isTrue();
  }

  @Test
  void emptyingTheTrashIsConfirmedOnce() throws Exception {
    create("logs");
    var trash = new TrashService(context);
    trash.trash(List.of(DB, VolumeLookup.volume(at("logs"))), null);
    assertThat(trash.purgeAll("a").outcomes()).hasSize(2);
    assertThat(confirmations).hasSize(1);
    assertThat(trash.purgeAll("a").results()).isEmpty();
  }
}
