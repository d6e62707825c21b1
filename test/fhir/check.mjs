// Checks FHIR R4 bundles against the specification's own definitions, and resources that
// name a profile against that one, too: node check.mjs MODULES FILE...
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const [modules, ...files] = process.argv.slice(2);
const require = createRequire(modules + '/');
const core = require('@medplum/core');
const definitions = (name) => JSON.parse(readFileSync(`${modules}/node_modules/@medplum/definitions/dist/fhir/r4/${name}.json`, 'utf8'));
core.indexStructureDefinitionBundle(definitions('profiles-types'));
core.indexStructureDefinitionBundle(definitions('profiles-resources'));
const profiles = new Map(definitions('profiles-others').entry.map(({ resource }) => [resource.url, resource]));

// Constraint vs-1 is about a dateTime; the library also tries it on a Period.
const known = (issue, resource) => resource.effectivePeriod && /Constraint vs-1 /.test(issue.details?.text);

let wrong = 0;
function check(file, resource, profile) {
	try {
		core.validateResource(resource, profile && { profile });
	} catch (err) {
		for (const issue of err.outcome?.issue ?? [{ details: { text: String(err) } }]) {
			if (!known(issue, resource)) {
				wrong++;
				console.error(`${file}: ${issue.expression?.[0] ?? ''} ${issue.details?.text} ${profile?.name ?? ''}`);
			}
		}
	}
}

// HL7's validator applies the heart rate profile wherever LOINC 8867-4 appears, declared or not.
const heartRate = 'http://hl7.org/fhir/StructureDefinition/heartrate';
function checkHeartRate(file, resource) {
	const { code, ...rest } = resource;
	const mentions = (part) => JSON.stringify(part ?? null).includes('"code":"8867-4"');
	const vitalSign = resource.resourceType === 'Observation' && resource.subject?.reference.startsWith('Patient/') &&
		resource.valueQuantity?.code === '/min' && resource.meta?.profile?.includes(heartRate);
	if (mentions(rest) || (mentions(code) && !vitalSign)) {
		wrong++;
		console.error(`${file}: "${code?.text}" has LOINC 8867-4, but not as the code of one patient's Quantity`);
	}
}

for (const file of files) {
	let text = readFileSync(file, 'utf8');
	for (const { fullUrl, resource } of JSON.parse(text).entry) {
		// As a server files them: a reference must name a resource of the right type.
		text = text.replaceAll(`"reference": "${fullUrl}"`, `"reference": "${resource.resourceType}/${fullUrl.slice(9)}"`);
	}
	const bundle = JSON.parse(text);
	check(file, bundle);
	for (const { resource } of bundle.entry) {
		checkHeartRate(file, resource);
		for (const url of resource.meta?.profile ?? []) check(file, resource, profiles.get(url));
	}
}
console.log(`${files.length} bundles, ${wrong} mistakes`);
process.exit(wrong ? 1 : 0);
