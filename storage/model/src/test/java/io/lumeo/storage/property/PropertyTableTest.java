package io.lumeo.storage.property;

import static io.lumeo.storage.property.PropertyTable.AUTO_EXTEND;
import static io.lumeo.storage.property.PropertyTable.MAX_BANDWIDTH;
import static io.lumeo.storage.property.PropertyTable.MAX_IOPS;
import static io.lumeo.storage.property.PropertyTable.QUOTA;
import static io.lumeo.storage.property.PropertyTable.REPLICAS;
import static io.lumeo.storage.property.PropertyTable.THICK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests the declarations, and the parsing, storage and validation of their values.
class PropertyTableTest {
  @ParameterizedTest
  @MethodSource("io.lumeo.storage.property.PropertyTable#all")
  <T> void aDeclarationIsConsistent(Property<T> property) throws IOException {
    assertThat(property.name()).matches("[a-z]+(-[a-z]+)*");
    assertThat(property.description()).matches("[A-Z].*[^.]");
    assertThat(property.systems()).isNotEmpty();
    assertThat(property.read(PropertyValues.NONE.format(property)))
        .isEqualTo(property.defaultValue());
    assertThat(property.read(PropertyValues.NONE.toJson(property)))
        .isEqualTo(property.defaultValue());
    if (property.isStoredInTag()) {
      assertThat(property.scope()).isEqualTo(Property.Scope.VOLUME);
      VolumeTags.checkNotReserved(List.of("lumeo." + property.name() + "=1"));
    }
  }

  /// A rounded value would change if a user set what `get` has shown.
  @Test
  void formattedValuesAreReadBackExactly() throws IOException {
    var random = new Random(85);
    for (int i = 0; i < 2000; i++) {
      long bytes = Math.max(1, random.nextLong(1L << random.nextInt(1, 40))) << random.nextInt(20);
      Long maximum =
          random.nextBoolean()
              ? null
              : Long.valueOf(random.nextBoolean() ? bytes : AutoExtend.UNLIMITED);
      int percent = random.nextInt(1, 100);
      var growth =
          List.of(
                  new AutoExtend.Off(),
                  new AutoExtend.UpTo(bytes),
                  new AutoExtend.ByPercent(percent, random.nextInt(1, 1001), maximum),
                  new AutoExtend.BySize(random.nextBoolean() ? null : percent, bytes, maximum))
              .get(i % 4);
      assertThat(QUOTA.read(QUOTA.type().format(bytes))).isEqualTo(bytes);
      assertThat(AUTO_EXTEND.read(growth.format())).isEqualTo(growth);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          quota            | 1.5GiB         | 1536M
          quota            | 4096s          | 2M
          quota            | 0              | none
          no-space-timeout | 1h30m          | 5400s
          no-space-timeout | default        | none
          discard          | No-Passdown    | nopassdown
          read-only        | on             | true
          prefer-local     | default        | default
          auto-extend      | on             | at:80%,step:20%
          auto-extend      | max:1T,at:70   | at:70%,step:20%,max:1T
          auto-extend      | step:10G       | step:10G
          """)
  void valuesHaveSeveralSpellings(String name, String given, String formatted) throws IOException {
    var property = PropertyTable.find(name).orElseThrow();
    assertThat(PropertyValues.parse(property.scope(), Map.of(name, given)).format(property))
        .isEqualTo(formatted);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          VOLUME | qouta         | 1G            | did you mean 'quota'?
          VOLUME | limit         | 1G            | expected one of: quota, max-iops
          VOLUME | max_iops      | 500           | did you mean 'max-iops'?
          VOLUME | discard       | ignore        | a property of pools
          VOLUME | quota         | 100           | write 100M or 100G
          VOLUME | quota         | -1G           | is not a size
          VOLUME | max-iops      | 5             | out of range; expected a number from 10
          VOLUME | max-iops      | 1e3           | expected a number
          VOLUME | replicas      | 0             | from 1 to 3
          POOL   | discard       | --help        | one of passdown, nopassdown, ignore
          POOL   | read-only     | maybe         | true or false
          POOL   | commit-period | 6m            | from 1s to 300s
          POOL   | auto-extend   | at:100%       | out of range
          POOL   | auto-extend   | step:20       | write step:20% or step:20G
          POOL   | auto-extend   | at:70%,at:80% | expected off, on
          POOL   | auto-extend   | at:70%,       | expected off, on
          """)
  void anErrorSaysWhatIsExpected(Property.Scope scope, String name, String given, String message) {
    assertThatThrownBy(() -> PropertyValues.parse(scope, Map.of(name, given)))
        .isInstanceOf(StorageException.InvalidArgument.class)
        .hasMessageContaining(message);
  }

  @Test
  void theTagsOfEarlierReleasesKeepTheirLimits() {
    var tags = List.of("prod", "lumeo.max-iops=5", "lumeo.max-bandwidth=52428800");
    assertThat(PropertyTags.decode(tags).ioLimits()).isEqualTo(new IoLimits(5, 50 << 20));
    assertThat(PropertyTags.encode(tags, PropertyValues.of(MAX_IOPS, 0L).with(QUOTA, 1L)))
        .containsExactly("lumeo.max-bandwidth=52428800", "prod");
    assertThat(PropertyTags.encode(List.of(), PropertyValues.of(MAX_BANDWIDTH, 1L << 20)))
        .containsExactly("lumeo.max-bandwidth=1048576");
    assertThat(PropertyTags.decode(List.of("lumeo.max-iops=-1")).isEmpty()).isTrue();
    assertThat(VolumeTags.forDisplay(tags)).containsExactly("prod");
  }

  @Test
  void aChangeIsCheckedAgainstItsSystem() throws IOException {
    var cluster = PropertyTable.supportedBy(Property.SystemKind.CLUSTER);
    PropertyValidator.check(creation(PropertyValues.of(THICK, true).with(QUOTA, 0L)), cluster);
    assertThatThrownBy(
            () -> PropertyValidator.check(Change.SetProperties.of("v", THICK, true), cluster))
        .isInstanceOf(StorageException.Unsupported.class)
        .hasMessageStartingWith("thick is fixed at creation");
    assertThatThrownBy(
            () -> PropertyValidator.check(creation(PropertyValues.of(QUOTA, 1L)), cluster))
        .isInstanceOf(StorageException.Unsupported.class)
        .hasMessageContaining("only on Lumeo pools");
    assertThatThrownBy(
            () -> PropertyValidator.check(creation(PropertyValues.of(REPLICAS, 4L)), cluster))
        .isInstanceOf(StorageException.InvalidArgument.class);
    assertThatThrownBy(() ->
            PropertyValidator.check(
                Change.SetProperties.ofPool("p", PropertyValues.of(REPLICAS, 2L)), cluster))
        .hasMessage("replicas is a property of volumes, not pools");
  }

  private static Change creation(PropertyValues values) {
    return new Change.CreateVolume(
        "p", "v", 512, new TreeSet<>(), null, null, VolumeSettings.of(values));
  }
}
