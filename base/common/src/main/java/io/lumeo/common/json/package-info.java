/// JSON, and its mapping to records.
package io.lumeo.common.json;
