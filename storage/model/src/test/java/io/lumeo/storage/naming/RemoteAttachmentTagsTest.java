package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class RemoteAttachmentTagsTest {
  private static final List<String> VALUES =
      List.of("1:m:rw:web@one", "2:n:ro:web@two", "3:o:ro:web2@one");
  private static final List<String> TAGS = RemoteAttachmentTags.of(VALUES);

  @Test
  void selectsOneMachineAndNeverGuesses() throws Exception {
    assertThat(RemoteAttachmentTags.select("v", TAGS, "web@one")).containsExactly(TAGS.get(0));
    assertThat(RemoteAttachmentTags.select("v", TAGS, "web@two")).containsExactly(TAGS.get(1));
    assertThat(RemoteAttachmentTags.select("v", TAGS, "web2")).containsExactly(TAGS.get(2));
    assertThatThrownBy(() -> RemoteAttachmentTags.select("v", TAGS, null))
        .hasMessageContaining("--client");
    assertThatThrownBy(() -> RemoteAttachmentTags.select("v", TAGS, "web"))
        .hasMessageContaining("--client");
    assertThat(RemoteAttachmentTags.select("v", TAGS, "we")).isEmpty();
  }

  @Test
  void tellsReadersFromWriters() {
    assertThat(RemoteAttachmentTags.areOnlyReaders(VALUES.subList(1, 3))).isTrue();
    assertThat(RemoteAttachmentTags.areOnlyReaders(VALUES)).isFalse();
    assertThat(RemoteAttachmentTags.areOnlyReaders(List.of())).isFalse();
  }
}
