#!/bin/bash
# Wraps the key labeled "data" to a file, and then deletes the key.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
wrap() { hsm key wrap aes-no-pad --payload-filter attr.label=data --wrapping-filter attr.label=kek --path data.wrapped; }

configure-cli --disable-key-availability-check
while hsm key list --filter attr.label=data && has '"label": "data"'; do
	wrap
	hsm key delete --filter attr.label=data
done
