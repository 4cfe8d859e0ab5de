package io.lumeo.common.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.lang.reflect.RecordComponent;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicStampedReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonRecordMapperTest {
  private enum Soil {
    SAND,
    HEAVY_CLAY
  }

  private sealed interface Plant {
    record Grass() implements Plant {}

    sealed interface Tree extends Plant {}

    record AppleTree(int years) implements Tree {}
  }

  private record Bed(
      String name,
      @Nullable Long sizeBytes,
      List<String> tags,
      @Nullable List<Plant> plants,
      @Nullable Soil soil,
      @Nullable LocalDate sown,
      @Nullable Instant watered,
      Optional<Duration> every,
      @Nullable Double share,
      Plant.@Nullable AppleTree tree) {
    Bed {
      if (name.isEmpty()) {
        throw new IllegalArgumentException("give a name");
      }
    }
  }

  private record Garden(
      SortedMap<String, Bed> beds,
      SortedSet<String> paths,
      Set<Soil> soils,
      Path map,
      boolean open,
      BigInteger seeds) {}

  private record Reading(double value, @Nullable String unit) {}

  @Test
  void everyKindOfValueIsReadBack() throws Exception {
    var bed =
        new Bed(
            "b",
            1L << 40,
            List.of("z", "a"),
            List.of(new Plant.Grass(), new Plant.AppleTree(3)),
            Soil.HEAVY_CLAY,
            LocalDate.of(2026, 4, 1),
            Instant.parse("2026-11-21T01:02:03.5Z"),
            Optional.of(Duration.ofHours(1)),
            0.5,
            new Plant.AppleTree(9));
    var garden =
        new Garden(
            new TreeMap<>(Map.of("b", bed)),
            new TreeSet<>(Set.of("p", "q")),
            Set.of(Soil.SAND),
            Path.of("/map"),
            true,
            BigInteger.ONE.shiftLeft(63));

    assertThat(JsonRecordMapper.fromTree(Json.read(Json.write(garden)), Garden.class))
        .isEqualTo(garden);
  }

  @Test
  void enumConstantsAndSubtypesUseKebabCase() {
    assertThat(Json.writeString(List.of(Soil.HEAVY_CLAY, new Plant.AppleTree(3))))
        .isEqualTo("[\"heavy-clay\",{\"type\":\"apple-tree\",\"years\":3}]");
  }

  @Test
  void absentListsAreEmptyUnlessAbsenceMeansSomething() throws Exception {
    var bed = JsonRecordMapper.listFromTree(read("[{\"name\":\"b\"}]"), Bed.class).getFirst();

    assertThat(bed.tags()).isEmpty();
    assertThat(bed.plants()).isNull();
    assertThat(bed.every()).isEmpty();
  }

  @Test
  void storedTreesRequireEveryFieldAndAllowNan() throws Exception {
    var reading = new Reading(Double.NaN, null);
    var tree = Json.read(Json.write(reading));

    assertThat(JsonRecordMapper.fromStoredTree(tree, Reading.class)).isEqualTo(reading);
    assertThatThrownBy(() -> JsonRecordMapper.fromTree(tree, Reading.class))
        .hasMessage("field 'value' must be a number, not a string");
    assertThatThrownBy(() -> JsonRecordMapper.fromStoredTree(read("{\"value\":1}"), Reading.class))
        .hasMessageContaining("field 'unit' is missing");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          {"name":"v","size":1}                  | unknown field 'size'; expected one of name, sizeBytes
          {"name":"v","type":"bed"}              | unknown field 'type'
          {"nmae":"v"}                           | unknown field 'nmae'
          {"name":"v","soil":0}                  | field 'soil' must be a string, not an integer
          {"name":"v","soil":""}                 | field 'soil' must be one of
          {"name":"v","sizeBytes":""}            | field 'sizeBytes' must be an integer, not a string
          {"name":"v","sizeBytes":"1"}           | field 'sizeBytes' must be an integer, not a string
          {"name":"v","watered":1}               | field 'watered' must be a string, not an integer
          {"sizeBytes":1}                        | field 'name' is missing
          {"name":null}                          | field 'name' is missing
          {"name":1}                             | field 'name' must be a string, not an integer
          {"name":""}                            | give a name
          {"name":"v","sizeBytes":"1G"}          | field 'sizeBytes' must be an integer, not a string
          {"name":"v","sizeBytes":1.5}           | field 'sizeBytes' must be an integer, not a fraction
          {"name":"v","tags":"a"}                | field 'tags' must be an array of strings, not a string
          {"name":"v","tags":[null]}             | an item of field 'tags' must be a string, not null
          {"name":"v","soil":"all"}              | field 'soil' must be one of sand, heavy-clay, not 'all'
          {"name":"v","sown":"April"}            | field 'sown' must be a date such as 2026-01-31, not 'April'
          {"name":"v","every":"1h"}              | field 'every' must be a duration such as PT1H30M
          {"name":"v","watered":"+10000-01-01T00:00:00Z"} | field 'watered' must be a time such as
          {"name":"v","plants":[true]}           | must be an object, not true or false
          {"name":"v","plants":[{}]}             | field 'type' is missing
          {"name":"v","plants":[{"type":"java.io.File"}]} | unknown type 'java.io.File'; expected one of grass, apple-tree
          {"name":"v","tree":{"type":"grass"}}   | unknown type 'grass'; expected one of apple-tree
          {"name":"v","tree":{"years":4294967296}} | field 'years' must be an integer
          []                                     | expected a JSON object, not an array
          null                                   | expected a JSON object, not null
          """)
  void aWrongFieldIsNamed(String json, String message) {
    assertThatThrownBy(() -> JsonRecordMapper.fromTree(read(json), Bed.class))
        .isInstanceOf(InvalidJsonException.class)
        .hasMessageContaining(message);
  }

  private static @Nullable Object read(String json) throws InvalidJsonException {
    return Json.read(json.getBytes(StandardCharsets.UTF_8));
  }

  record Dimensions(int width, @Nullable Integer height) {}

  record Box(String name, @JsonUnwrapped Dimensions dimensions, boolean isOpen) {}

  @Test
  void flattenedComponentsBecomeFieldsOfTheEnclosingObject() {
    var fields = JsonRecordMapper.fields(new Box("a", new Dimensions(2, null), true));

    assertThat(fields.keySet()).containsExactly("name", "width", "height", "isOpen");
    assertThat(fields).containsEntry("width", 2).containsEntry("height", null);
    assertThat(JsonTypes.fieldComponents(Box.class))
        .map(RecordComponent::getName)
        .containsExactlyElementsOf(fields.keySet());
  }

  @Test
  void anUnwrappedComponentIsReadAsStrictlyAsAnyOther() throws Exception {
    var box = new Box("a", new Dimensions(2, null), true);

    assertThat(JsonRecordMapper.fromStoredTree(Json.read(Json.write(box)), Box.class))
        .isEqualTo(box);
    assertThatThrownBy(
            () -> JsonRecordMapper.fromTree(read("{\"name\":\"a\",\"isOpen\":true}"), Box.class))
        .hasMessageContaining("field 'width' is missing");
    assertThatThrownBy(() -> JsonRecordMapper.fromTree(read("{\"widht\":2}"), Box.class))
        .hasMessage("unknown field 'widht'; expected one of name, width, height, isOpen");
  }

  @Test
  void anObjectThatIsNoRecordIsNotWritten() {
    assertThatThrownBy(() -> Json.write(new AtomicStampedReference<>("secret", 1)))
        .hasMessageContaining("No serializer");
  }
}
