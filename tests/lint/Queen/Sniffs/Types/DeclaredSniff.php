<?php

// Requires a type on every parameter, result and property. phpcs has no such rule, and derives the rule's name from this path.

declare(strict_types=1);

namespace Queen\Sniffs\Types;

use PHP_CodeSniffer\Files\File;
use PHP_CodeSniffer\Sniffs\Sniff;

final class DeclaredSniff implements Sniff
{
    /** @return list<int|string> */
    public function register(): array
    {
        return [T_FUNCTION, T_CLOSURE, T_FN, T_VARIABLE];
    }

    public function process(File $file, mixed $position): void
    {
        $token = $file->getTokens()[$position];
        if ($token['code'] === T_VARIABLE) {
            $inClass = in_array(end($token['conditions']), [T_CLASS, T_ANON_CLASS, T_TRAIT], true);
            if ($inClass && empty($token['nested_parenthesis']) && $file->getMemberProperties($position)['type'] === '') {
                $file->addError("Property {$token['content']} has no type", $position, 'Property');
            }
            return;
        }
        $name = $token['code'] === T_FUNCTION ? $file->getDeclarationName($position) : null;
        if (!in_array($name, ['__construct', '__destruct'], true) && $file->getMethodProperties($position)['return_type'] === '') {
            $file->addError('The function has no return type', $position, 'Return');
        }
        foreach ($file->getMethodParameters($position) as $parameter) {
            if ($parameter['type_hint'] === '') {
                $file->addError("Parameter {$parameter['name']} has no type", $parameter['token'], 'Parameter');
            }
        }
    }
}
