package io.lumeo.service.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.host.Attachment;
import io.lumeo.host.AttachmentStatus;
import io.lumeo.host.VolumeSource;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class AttachmentResolverTest {
  private static AttachmentStatus attached(String name, String snapshot) {
    return new AttachmentStatus(
        new Attachment(
            name, name, snapshot, null, null, Attachment.Purpose.MOUNT, new VolumeSource("", true)),
        "",
        null,
        true,
        null);
  }

  @Test
  void snapshotsAreKnownByNameInsteadOfAlias() throws IOException {
    var aliased = attached("monday+5f3a9c0e", "b@monday");
    var volume = attached("monday", null);

    assertThat(aliased.attachment().displayName()).isEqualTo("b@monday");
    assertThat(AttachmentResolver.byName(List.of(aliased), "monday")).hasValue(aliased);
    assertThat(AttachmentResolver.byName(List.of(aliased, volume), "monday")).hasValue(volume);
    assertThatThrownBy(() ->
            AttachmentResolver.byName(List.of(aliased, attached("monday", "a@monday")), "monday"))
        .hasMessage("monday is ambiguous; specify one of: a@monday, b@monday");
  }
}
