import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { followImports, needsFiles } from './imports.js';
import { addPackageFiles, placeModules } from './module-files.js';

describe("a project with Yarn's Plug'n'Play", () => {
  const folder = createTestFolder();
  const pack = async (text: string) => {
    // Yarn 4 lists a package in this form.
    writeFileSync(join(folder, '.pnp.cjs'), `'{"packageRegistryData": [["ms", [["npm:2.1.3", {}]]]]}'`);
    writeFileSync(join(folder, 'job.js'), text);
    const graph = await followImports(join(folder, 'job.js'));
    const addFiles = () =>
      addPackageFiles(placeModules(graph, folder, []), { env: {}, named: [folder], field: 'include' });
    return { graph, addFiles };
  };

  it('cannot send its packages, and learns of the setting that helps', async () => {
    const { graph, addFiles } = await pack("require('ms');");
    expect(needsFiles(graph)).toBe(true);
    await expect(addFiles()).rejects.toThrow(`"nodeLinker: node-modules" to ${folder}/.yarnrc.yml`);
  });

  it('can send a module whose optional package is not installed', async () => {
    const { addFiles } = await pack("try { require('bufferutil'); } catch {}");
    expect(await addFiles()).toHaveLength(1);
  });
});
